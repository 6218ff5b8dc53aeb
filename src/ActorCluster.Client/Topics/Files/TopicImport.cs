using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics.Files;

/// <summary>
/// One run of an import. The hash of the input's first event names the import, and the cluster knows how many events it has taken and
/// their hash. So a later run, on any machine, checks that its input begins with those events, and sends only the rest.
/// </summary>
internal sealed class TopicImport(ClusterCalls calls, string topic, IProgress<long>? progress) : IDisposable
{
    /// <summary>Small enough for every node, and for other writes to pass between two batches.</summary>
    private const int BatchBytes = 48 << 10;
    private const int MaxKeysInMessage = 10;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<P.ImportedEvent> _batch = [];
    private readonly HashSet<string> _pendingFor = [];
    private IEnumerable<string> _ofEarlierRun = [];
    private long _id;
    private long _read;
    private int _batchBytes;
    private long? _firstWrappedLine;
    private long _lostThrough;
    private DateTimeOffset? _oldestKept;

    private long Digest => BinaryPrimitives.ReadInt64LittleEndian(_hash.GetCurrentHash());

    public async Task<TopicImportResult> RunAsync(Stream source, CancellationToken cancellation)
    {
        // A topic that no route can read or delete must not come into being.
        ApiRequest.Escape("topic", topic);
        P.ImportResponse? before = null;
        await foreach (var each in EventLines.ReadAsync(source, cancellation).ConfigureAwait(false))
        {
            if (_batchBytes + each.CalculateSize() > BatchBytes)
            {
                await SendBatchAsync(cancellation).ConfigureAwait(false);
            }

            AddToHash(each);
            _pendingFor.UnionWith(each.PendingFor);
            _firstWrappedLine ??= each.Event.Data.Span.IndexOf("\"$values\":"u8) >= 0 ? each.Line : null;
            if (before is null)
            {
                _id = Digest;
                before = await CallAsync(new(), cancellation).ConfigureAwait(false);
                await FindLossAsync(before, cancellation).ConfigureAwait(false);
            }

            if (_read == before.Events && _read > 0)
            {
                _ofEarlierRun = await new ImportWarnings(calls, topic).OfEarlierRunAsync(_read, cancellation).ConfigureAwait(false);
            }

            if (++_read > before.Events)
            {
                AddToBatch(each);
            }
            else if (_read == before.Events && Digest != before.Digest)
            {
                throw DiffersFrom(before);
            }
        }

        if (before is null)
        {
            throw new ActorClusterException(ErrorCodes.Invalid, "the input has no events");
        }

        await SendBatchAsync(cancellation).ConfigureAwait(false);
        return _read < before.Events ? throw DiffersFrom(before) : await FinishAsync(before, cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _hash.Dispose();

    /// <summary>A later export of the same topic has the same events, although its groups have moved on.</summary>
    private void AddToHash(P.ImportedEvent each) =>
        _hash.AppendData(new P.ImportedEvent { Event = each.Event, Version = each.Version }.ToByteArray());

    /// <summary>A later run of an import adds only lines that the topic has never had, and the first run has marked the others.</summary>
    private async Task FindLossAsync(P.ImportResponse before, CancellationToken cancellation)
    {
        if (before is { FirstOffset: > 1, Events: 0 })
        {
            var kept = new TopicsClient(calls).ReadAsync(topic, TopicStart.First, cancellationToken: cancellation);
            _lostThrough = before.FirstOffset - 1;
            _oldestKept = (await kept.FirstOrDefaultAsync(cancellation).ConfigureAwait(false))?.OriginalAt;
        }
    }

    private void AddToBatch(P.ImportedEvent each)
    {
        var original = OriginalTime.Parse(each.Event.Headers.FirstOrDefault(header => header.Name == OriginalTime.Header)?.Value);
        if (_lostThrough > 0 && ReturnedEvents.MayInclude(original, _oldestKept))
        {
            var offset = _lostThrough.ToString(CultureInfo.InvariantCulture);
            each.Event.Headers.Add(new P.Header { Name = ReturnedEvents.Header, Value = offset });
        }

        if (original is null)
        {
            each.Event.Headers.Add(new P.Header { Name = OriginalTime.Header, Value = OriginalTime.TextOf(calls.Time.GetUtcNow()) });
        }

        _batch.Add(each);
        _batchBytes += each.CalculateSize();
    }

    private async Task SendBatchAsync(CancellationToken cancellation)
    {
        if (_batch.Count == 0)
        {
            return;
        }

        try
        {
            var request = new P.ImportRequest { After = _read - _batch.Count, Digest = Digest, Events = { _batch } };
            await CallAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException refusal) when (refusal.Code == ErrorCodes.TooLarge)
        {
            throw new ActorClusterException(
                refusal.Code, $"line {_batch[0].Line}: {refusal.Message} (this includes the headers that the import adds)");
        }

        _batch.Clear();
        _batchBytes = 0;
        progress?.Report(_read);
    }

    private async Task<TopicImportResult> FinishAsync(P.ImportResponse before, CancellationToken cancellation)
    {
        var after = await CallAsync(new(), cancellation).ConfigureAwait(false);
        var warnings = await new ImportWarnings(calls, topic)
            .FindAsync(_pendingFor, hadLostEvents: before.FirstOffset > 1, cancellation).ConfigureAwait(false);
        warnings.AddRange(_ofEarlierRun);
        if (_firstWrappedLine is { } line)
        {
            warnings.Add($"line {line} has a list as Newtonsoft's \"$values\", which the default JSON options cannot read");
        }

        if (after.LeftOutStreams == 0)
        {
            return new() { Events = _read - before.Events, Warnings = warnings };
        }

        var keys = string.Join(", ", after.LeftOut.Take(MaxKeysInMessage).Select(stream => $"'{stream.Key}'"));
        var more = after.LeftOutStreams > MaxKeysInMessage ? $" and {after.LeftOutStreams - MaxKeysInMessage} more" : "";
        throw new StreamsLeftOutException(
            $"{after.Events - after.LeftOutEvents} of {after.Events} events are imported. The others belong to streams that already have "
            + $"other events in topic '{topic}', or were erased there: {keys}{more}",
            after.LeftOut.DistinctBy(stream => stream.Key).ToDictionary(stream => stream.Key, stream => stream.Version))
        {
            Warnings = warnings,
        };
    }

    private ActorClusterException DiffersFrom(P.ImportResponse before) => new(
        ErrorCodes.Conflict,
        $"topic '{topic}' has taken {before.Events} events from an input with the same first event, and this input does not begin with "
        + "all of those. Nothing was added: import only the lines that are new, or delete the topic and begin again");

    private Task<P.ImportResponse> CallAsync(P.ImportRequest request, CancellationToken cancellation)
    {
        request.Topic = topic;
        request.Id = _id;
        var repetition = request.Events.Count == 0 ? Repetition.Read : Repetition.Idempotent;
        return calls.CallAsync(TopicMethods.Import, request, P.ImportResponse.Parser, repetition, cancellation);
    }
}

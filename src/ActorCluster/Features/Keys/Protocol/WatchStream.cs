using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;

namespace ActorCluster.Keys.Protocol;

/// <param name="ProgressInterval">How often an idle watch gets a progress notification, if it has asked for them.</param>
/// <param name="FragmentBytes">The size at which a response is split, if the watch allows fragments.</param>
internal sealed record WatchSettings(TimeSpan ProgressInterval, int FragmentBytes);

/// <summary>
/// The watches of one gRPC stream. Requests, changes and progress take turns at writing. Each open watch is either idle in the feed or
/// waits once among the woken, so a client that does not read costs no more than its watches and one response.
/// </summary>
internal sealed class WatchStream(
    IReplica replica,
    KeyFeed feed,
    HeapTally heap,
    HeapBudget budget,
    ResponseHeaders headers,
    WatchSettings settings,
    BatchedWriter writer) : IDisposable
{
    /// <summary>The ID of a response that is about no watch, or about all.</summary>
    private const long NoWatch = -1;

    private readonly Dictionary<long, ClientWatch> _watches = [];
    private readonly Channel<KeyWatch> _woken = Channel.CreateUnbounded<KeyWatch>(new UnboundedChannelOptions { SingleReader = true });
    private readonly SemaphoreSlim _mutex = new(1);
    private readonly TaskCompletionSource _wantsProgress = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _nextCompaction = feed.NextCompaction;
    private long _nextId;
    private (ClientWatch Watch, List<KeyChange> Changes, List<ReadOnlyMemory<byte>>[] Encoded)? _last;

    public ValueTask AnswerAsync(WatchRequest request, string? denial, CancellationToken cancellationToken) =>
        LockedAsync(
            () => request.RequestUnionCase switch
            {
                WatchRequest.RequestUnionOneofCase.CreateRequest => CreateAsync(request.CreateRequest, denial, cancellationToken),
                WatchRequest.RequestUnionOneofCase.ProgressRequest => SendProgressAsync(cancellationToken),
                _ when request.CancelRequest is { } cancel && _watches.TryGetValue(cancel.WatchId, out var watch) =>
                    EndAsync(watch, compacted: 0, cancellationToken),
                _ => ValueTask.CompletedTask,
            },
            cancellationToken);

    public async Task SendChangesAsync(CancellationToken cancellationToken)
    {
        while (await _woken.Reader.WaitToReadAsync(cancellationToken))
        {
            await LockedAsync(SendRoundAsync, cancellationToken);
        }

        // A round has an end, also while watches are woken again and again: requests get their turn.
        async ValueTask SendRoundAsync()
        {
            for (var left = _watches.Count; left >= 0 && _woken.Reader.TryRead(out var woken); left--)
            {
                var watch = (ClientWatch)woken;
                if (_watches.GetValueOrDefault(watch.Id) == watch && await SendNextAsync(watch, feed.Latest, cancellationToken))
                {
                    feed.WakeOnChange(watch);
                }
            }
        }
    }

    public async Task SendProgressByTimeAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(settings.ProgressInterval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            await LockedAsync(TellIdleAsync, cancellationToken);
        }

        async ValueTask TellIdleAsync()
        {
            var view = feed.Latest;
            foreach (var watch in _watches.Values.Where(watch => watch.Request.ProgressNotify && HasBegun(watch, view)).ToList())
            {
                if (!watch.HadEvents)
                {
                    await TellAsync(watch, view, cancellationToken);
                }

                watch.HadEvents = false;
            }
        }
    }

    /// <summary>A client whose last news is older than a compaction cannot go on at another node, though it has missed nothing.</summary>
    public async Task SendProgressAfterCompactionsAsync(CancellationToken cancellationToken)
    {
        await _wantsProgress.Task.WaitAsync(cancellationToken);
        while (true)
        {
            await _nextCompaction.WaitAsync(cancellationToken);
            _nextCompaction = feed.NextCompaction;
            await LockedAsync(TellEndangeredAsync, cancellationToken);
        }

        async ValueTask TellEndangeredAsync()
        {
            var view = feed.Latest;
            var middle = (view.Compacted.Value + view.Revision.Value) / 2;
            foreach (var watch in _watches.Values.Where(watch => watch.Request.ProgressNotify && watch.Told < middle).ToList())
            {
                await TellAsync(watch, view, cancellationToken);
            }
        }
    }

    public void Dispose()
    {
        _watches.Values.ToList().ForEach(Close);
        _mutex.Dispose();
    }

    /// <summary>Clients go on after the revision of a progress. One before their start would move them back.</summary>
    private static bool HasBegun(ClientWatch watch, ChangeView view) => watch.Request.StartRevision <= view.Revision.Next.Value;

    private static long WeightOf(WatchCreateRequest request) => 1024L + request.CalculateSize() + (8L * request.Filters.Count);

    private async ValueTask LockedAsync(Func<ValueTask> write, CancellationToken cancellationToken)
    {
        await _mutex.WaitAsync(cancellationToken);
        try
        {
            await write();
            await writer.FlushAsync(cancellationToken);
        }
        finally
        {
            _last = null;
            _mutex.Release();
        }
    }

    private async ValueTask CreateAsync(WatchCreateRequest request, string? denial, CancellationToken cancellationToken)
    {
        var view = feed.Latest;
        var refusal = denial ?? RefusalOf(request);
        var response = Response(refusal is not null ? NoWatch : request.WatchId != 0 ? request.WatchId : FreeId(), view);
        (response.Created, response.Canceled, response.CancelReason) = (true, refusal is not null, refusal ?? "");
        await writer.WriteAsync(response, cancellationToken);
        if (refusal is not null)
        {
            return;
        }

        var watch = new ClientWatch(response.WatchId, request, view, woken => _woken.Writer.TryWrite(woken));
        var compacted = watch.Next < view.Compacted ? view.Compacted : view.Lost.EndOf(watch.Next);
        _watches.Add(watch.Id, watch);
        feed.Open(watch);
        heap.Add(HeapKind.Watches, WeightOf(request));
        if (request.ProgressNotify)
        {
            _wantsProgress.TrySetResult();
        }

        if (compacted is { } oldest)
        {
            await EndAsync(watch, oldest.Value, cancellationToken);
        }
    }

    private string? RefusalOf(WatchCreateRequest request) => ClientWatch.KeysOf(request) switch
    {
        var keys when !keys.Contains(keys.Key.Span) => "mvcc: watcher range is empty",
        _ when request.StartRevision < 0 => GrpcException.CompactedText,
        _ when request.WatchId != 0 && _watches.ContainsKey(request.WatchId) => "mvcc: duplicate watch ID provided on the WatchStream",
        _ => budget.ProblemOf(HeapKind.Watches, WeightOf(request)),
    };

    private void Close(ClientWatch watch)
    {
        _watches.Remove(watch.Id);
        feed.Close(watch);
        heap.Add(HeapKind.Watches, -WeightOf(watch.Request));
    }

    private long FreeId()
    {
        while (_watches.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    private ValueTask EndAsync(ClientWatch watch, long compacted, CancellationToken cancellationToken, string reason = "")
    {
        Close(watch);
        var response = Response(watch.Id, feed.Latest);
        (response.Canceled, response.CompactRevision, response.CancelReason) = (true, compacted, reason);
        return writer.WriteAsync(response, cancellationToken);
    }

    /// <summary>A progress promises that every watch has been sent all events up to its revision.</summary>
    private async ValueTask SendProgressAsync(CancellationToken cancellationToken)
    {
        var view = feed.Latest;
        foreach (var watch in _watches.Values.ToList())
        {
            await SendAllAsync(watch, view, cancellationToken);
        }

        if (_watches.Values.All(watch => HasBegun(watch, view)))
        {
            await writer.WriteAsync(Response(NoWatch, view), cancellationToken);
        }
    }

    private async ValueTask TellAsync(ClientWatch watch, ChangeView view, CancellationToken cancellationToken)
    {
        if (await SendAllAsync(watch, view, cancellationToken))
        {
            watch.Told = view.Revision.Value;
            await writer.WriteAsync(Response(watch.Id, view), cancellationToken);
        }
    }

    /// <returns>Whether the watch goes on.</returns>
    private async ValueTask<bool> SendAllAsync(ClientWatch watch, ChangeView view, CancellationToken cancellationToken)
    {
        if (feed.TakeBack(watch))
        {
            feed.WakeOnChange(watch);
            return true;
        }

        var goesOn = true;
        while (goesOn && watch.Next <= view.Revision)
        {
            goesOn = await SendNextAsync(watch, view, cancellationToken);
        }

        return goesOn;
    }

    /// <returns>Whether the watch goes on.</returns>
    private ValueTask<bool> SendNextAsync(ClientWatch watch, ChangeView view, CancellationToken cancellationToken) =>
        view.Lost.EndOf(new(watch.Request.StartRevision)) is { } afterGap ? SendAsync(watch, changes: null, afterGap, cancellationToken)
        : watch.ReadRecent(view) is { } changes ? SendAsync(watch, changes, view.Compacted, cancellationToken)
        : SendStoredAsync(watch, view.Revision, cancellationToken);

    /// <summary>Catches up from a snapshot of the store, which is kept during the send only for a very large revision.</summary>
    private async ValueTask<bool> SendStoredAsync(ClientWatch watch, Revision through, CancellationToken cancellationToken)
    {
        IEnumerable<KeyChange>? changes = null;
        var query = new FrozenKeysQuery(keys =>
        {
            keys = keys.WithoutRecent();
            changes = watch.ReadStored(keys, through);
            return keys;
        });
        using (var keys = (FrozenKeys)(await replica.ReadAsync(query, Consistency.Local, cancellationToken)).Result!)
        {
            if (changes is not (null or List<KeyChange>))
            {
                return await SendLargeAsync(watch, changes, cancellationToken);
            }
        }

        return await SendAsync(watch, (List<KeyChange>?)changes, feed.Latest.Compacted, cancellationToken);
    }

    private async ValueTask<bool> SendLargeAsync(ClientWatch watch, IEnumerable<KeyChange> changes, CancellationToken cancellationToken)
    {
        if (watch.Request.Fragment)
        {
            await WriteAsync(watch, watch.Encode(changes, settings.FragmentBytes), cancellationToken);
            return true;
        }

        var pieces = watch.EncodeLazily(changes);
        var bytes = await MessagePieces.SumAsync(pieces.Select(piece => piece.Length), cancellationToken);
        if (AnswerLimit.Problem(bytes, AnswerLimit.ProtobufBytes) is { } problem)
        {
            await EndAsync(watch, compacted: 0, cancellationToken, $"{problem}: watch with the option 'fragment'");
            return false;
        }

        await writer.WriteAsync(BeginEvents(watch), pieces, (int)bytes, cancellationToken);
        return true;
    }

    /// <summary>It does not take the view: a client that stops reading would keep all of it from the garbage collector.</summary>
    private async ValueTask<bool> SendAsync(
        ClientWatch watch, List<KeyChange>? changes, Revision compacted, CancellationToken cancellationToken)
    {
        if (changes is null)
        {
            await EndAsync(watch, compacted.Value, cancellationToken);
            return false;
        }

        if (changes.Count > 0)
        {
            await WriteAsync(watch, Encode(watch, changes), cancellationToken);
        }

        return true;
    }

    private async ValueTask WriteAsync(ClientWatch watch, IEnumerable<List<ReadOnlyMemory<byte>>> responses, CancellationToken token)
    {
        var head = BeginEvents(watch);
        foreach (var events in responses)
        {
            await writer.WriteAsync(head, events, token);
        }
    }

    /// <summary>Some clients resume after the header's revision, so it must not be ahead of what they were sent.</summary>
    private WatchResponse BeginEvents(ClientWatch watch)
    {
        (watch.HadEvents, watch.Told) = (true, watch.Next.Value - 1);
        return new WatchResponse { Header = headers.Of(watch.Told), WatchId = watch.Id };
    }

    /// <summary>Watches of the same keys are woken one after the other, and share one encoding.</summary>
    private IEnumerable<List<ReadOnlyMemory<byte>>> Encode(ClientWatch watch, List<KeyChange> changes)
    {
        if (watch.Request.Fragment)
        {
            // A revision may be far larger than a response: only one fragment at a time is in memory.
            return watch.Encode(changes, settings.FragmentBytes);
        }

        if (_last is not { } last || !last.Watch.HasFormOf(watch) || !last.Changes.SequenceEqual(changes))
        {
            _last = (watch, changes, [.. watch.Encode(changes, int.MaxValue)]);
        }

        return _last.Value.Encoded;
    }

    private WatchResponse Response(long id, ChangeView view) => new() { Header = headers.Of(view.Revision.Value), WatchId = id };
}

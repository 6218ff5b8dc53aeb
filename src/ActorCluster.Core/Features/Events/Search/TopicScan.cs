using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Search;

/// <summary>Runs one <see cref="SearchQuery"/> on a reader's thread. It decodes one chunk at a time.</summary>
internal sealed class TopicScan(SearchQuery query, SearchedTopic topic, IStoreReader rows)
{
    /// <summary>A step covers about 8 MiB of large events, or 30,000 tiny ones. Other scans wait for its thread meanwhile.</summary>
    public const long MaxCost = 8 << 20;

    private const int CostOfEvent = 256;
    private const int CostOfLookup = 1024;
    private const int MaxSampled = 200;
    private const int MinPartOfId = 8;

    private readonly EventLog _log = topic.Log;
    private readonly List<Event> _hits = [];
    private readonly List<Event> _sample = [];
    private OffsetRange _rest = query.OffsetsIn(topic.Log);
    private long _hitBytes;
    private long _cost;
    private long? _reachedUnixMs;

    private bool IsPageFull => _hits.Count >= query.MaxEvents || _hitBytes >= query.MaxBytes;

    public SearchStep Run()
    {
        var before = _rest.Length;
        var lost = ScanUntilLoss();
        return new(KafkaPlaces.Add(_hits, topic.Partitions, rows), before - _rest.Length, _rest, new(_log.First, _log.Stable))
        {
            TopicExists = topic.Exists,
            HasOpenTransaction = _log.Stable < _log.Last,
            Cost = _cost,
            ReachedUnixMs = _reachedUnixMs,
            Lost = lost,
            FilterProblem = query.Filter?.NameComparedWithNumbers(new(_sample)),
        };
    }

    private static bool Contains(Event each, TextPattern text) =>
        text.IsIn(each.Key) || text.IsIn(each.Type) || IsInId(each.MessageId, text) || text.IsIn(each.Data.Span)
        || (each.Headers.Count > 0 && each.Headers.Any(header => IsInHeader(header.Key, header.Value, text)));

    /// <summary>A short text such as 42 is in many generated IDs by chance.</summary>
    private static bool IsInId(string id, TextPattern text) =>
        (text.Text.Length >= MinPartOfId || text.Text.Length == id.Length) && text.IsIn(id);

    private static bool IsInHeader(string name, string value, TextPattern text) => name switch
    {
        "dead-letter-offset" or DeadLetterEvents.AttemptsHeader => false,
        "traceparent" or "tracestate" or "dead-letter-history" => IsInId(value, text),
        _ => name.StartsWith("actorcluster-", StringComparison.Ordinal) ? IsInId(value, text) : text.IsIn(value),
    };

    /// <summary>A decoded event is a slice of its chunk, and would keep all of that in memory.</summary>
    private static Event CopyOf(Event each) => each with
    {
        Data = each.Data.ToArray(),
        Form = each.Form is null ? null : each.Form with { Key = null, Headers = default },
    };

    private LostEvents? ScanUntilLoss()
    {
        try
        {
            if (topic.ReadStream is null)
            {
                ScanChunks();
            }
            else
            {
                ScanStream(topic.ReadStream(rows));
            }

            return null;
        }
        catch (LostEventsException loss)
        {
            var lost = _rest.Within(new(loss.Lost.First, loss.Lost.Last));
            Pass(lost);
            return new(query.Topic, lost.First, lost.Last);
        }
    }

    private void ScanStream(IEnumerable<Event> stream)
    {
        foreach (var each in stream)
        {
            Examine(each);
            _cost += CostOfLookup + each.Data.Length;
            if (IsPageFull || _cost >= MaxCost)
            {
                return;
            }
        }

        Pass(_rest);
    }

    private void ScanChunks()
    {
        while (_rest.Length > 0 && _cost < MaxCost)
        {
            var part = _log.PieceAt(query.IsBackwards ? _rest.Last : _rest.First).Within(_rest);
            foreach (var each in Read(part))
            {
                Examine(each);
                if (IsPageFull)
                {
                    return;
                }
            }

            Pass(part);
        }
    }

    private IEnumerable<Event> Read(OffsetRange part)
    {
        _cost += CostOfLookup;
        if (_log.FindChunk(part.First) is { } chunk)
        {
            if (chunk.Kept.Count == 0 || (query.UsesProducerTime && HighestTimestampOf(chunk) < query.SinceUnixMs))
            {
                return [];
            }

            _cost += chunk.Original.Bytes + (chunk.Original.Kept.Count * CostOfEvent);
        }

        var events = _log.ReadUncached(part);
        return query.IsBackwards ? events.Reverse() : events;
    }

    /// <summary>An upper bound that needs no read of the chunk.</summary>
    private long HighestTimestampOf(EventChunk chunk)
    {
        if (chunk.Batch is KafkaForm batch)
        {
            return batch.MaxUnixMs;
        }

        var marked = topic.Times.HighestIn(rows, chunk.Range);
        var isAllMarked = topic.MarkedFrom > 0 && chunk.First >= topic.MarkedFrom;
        return isAllMarked ? marked : Math.Max(marked, chunk.LastAtUnixMs);
    }

    private void Examine(Event each)
    {
        Pass(new(each.Offset.Value, each.Offset.Value));
        if (each.IsErased || _log.IsHidden(each))
        {
            return;
        }

        _reachedUnixMs = each.AtUnixMs;
        if (query.Filter is { Filter.Where.Length: > 0 } && _sample.Count < MaxSampled)
        {
            _sample.Add(each);
        }

        if (Matches(each))
        {
            _hits.Add(CopyOf(each));
            _hitBytes += EventChunk.SizeOf(each);
        }
    }

    private bool Matches(Event each)
    {
        var unixMs = query.UsesProducerTime ? TimeMarks.TimestampOf(each) : _log.Ceilings.Limit(each.Offset.Value, each.AtUnixMs);
        return unixMs >= query.SinceUnixMs && unixMs < query.UntilUnixMs
            && (query.Key is null || query.Key == each.Key)
            && (query.Text is null || Contains(each, query.Text))
            && (query.Filter is null || query.Filter.Matches(each));
    }

    /// <summary>Moves the search beyond these offsets.</summary>
    private void Pass(OffsetRange done) =>
        _rest = query.IsBackwards ? _rest with { Last = done.First - 1 } : _rest with { First = done.Last + 1 };
}

using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>The limits that the partitions of one fetch share.</summary>
internal sealed class FetchBudget(long maxBytes)
{
    /// <summary>One event keeps its whole chunk in memory until the response is written.</summary>
    private const long MaxDecodedBytes = 16 << 20;

    private readonly HashSet<EventChunk> _decoded = [];
    private long _decodedBytes;

    public long TakenBytes { get; set; }

    public bool Fits(long bytes) => TakenBytes + bytes <= maxBytes && _decodedBytes <= MaxDecodedBytes;

    public void NoteDecoded(EventChunk? chunk) =>
        _decodedBytes += chunk is { Kept.Count: > 0 } && _decoded.Add(chunk) ? chunk.Original.Bytes : 0;
}

/// <summary>Reads one partition of a fetch, at most one chunk at a time.</summary>
internal sealed class PartitionReader(PartitionFetch fetch, KafkaError error, PartitionView? view, FetchBudget budget) : IDisposable
{
    /// <summary>A record's lengths and deltas, and the names of the headers that an event's type and ID become.</summary>
    private const int RecordBytes = 24;
    private const int OwnHeadersBytes = 48;
    private const int TraceBytes = 88;
    private const int BatchBytes = 61;

    private readonly List<FetchedRun> _read = [];
    private IEnumerator<Run>? _runs;
    private long _offset = fetch.Offset;
    private long _bytes;
    private KafkaError _readError;

    /// <summary>Of the next record.</summary>
    public long LogOffset => _runs!.Current.LogOffset + _offset - _runs.Current.Offset;

    private long End => fetch.ReadsCommitted ? view!.NextStable : view!.Next;

    private bool IsInRange => _offset >= view?.Start && fetch.Offset <= view.Next;

    /// <returns>Whether there is something to read.</returns>
    public bool Begin(IStoreReader rows)
    {
        if (_offset < view?.Start && _offset >= PartitionTail.Of(rows, view).FirstResumable(view))
        {
            _offset = view.Start;
        }

        _runs = IsInRange && _offset < End && MayTake(RecordBytes) ? view!.RunsFrom(rows, _offset).GetEnumerator() : null;
        return _runs is not null && NextRun();
    }

    /// <returns>Whether there is more to read.</returns>
    public bool ReadNext()
    {
        try
        {
            return ReadChunk();
        }
        catch (LostEventsException)
        {
            // The fetch's other partitions go on. This one returns the records before the loss, and fails at the next fetch.
            _readError = _read.Count == 0 ? KafkaError.CorruptMessage : KafkaError.None;
            return false;
        }
    }

    private bool ReadChunk()
    {
        var chunk = view!.Log.FindChunk(LogOffset);
        var count = Math.Min(Math.Min(_runs!.Current.End, End) - _offset, (chunk?.Last ?? view.Log.Last) - LogOffset + 1);
        var aborted = fetch.ReadsCommitted ? view.Log.AbortedFrom(LogOffset) : null;
        var isAborted = aborted?.First <= LogOffset;
        if (aborted is var (first, last))
        {
            count = Math.Min(count, (isAborted ? last + 1 : first) - LogOffset);
        }

        var run = new Run(_offset, LogOffset, count);
        var form = chunk is { Edits: null } && chunk.Count == count ? chunk.Batch as KafkaForm : null;
        if (isAborted)
        {
            _offset = run.End;
        }
        else if (form is not null && Fits(chunk!.StoredLength + BatchBytes))
        {
            var stored = view.Log.StoredOf(chunk);

            // An old client gets it decompressed.
            budget.NoteDecoded(form.Codec == 0 ? null : chunk);
            Take(chunk.StoredLength + BatchBytes);
            _read.Add(new(run, [], form, stored));
            _offset = run.End;
        }
        else if (form is null ? MayTake(RecordBytes) : budget.TakenBytes == 0)
        {
            budget.NoteDecoded(chunk);
            ReadEvents(run);
        }

        return _offset == run.End && _offset < End && (_offset < _runs.Current.End || NextRun());
    }

    public FetchedPartition Result() => view is null
        ? new(error, -1, -1, [])
        : new(IsInRange ? _readError : KafkaError.OffsetOutOfRange, view.Start, view.Next, _read, _bytes)
        {
            End = _offset,
            NextStable = view.NextStable,
            IsCutShort = _offset < End,
            IsCompacted = view.IsCompacted,
        };

    public void Dispose() => _runs?.Dispose();

    private static long SizeOf(Event each) => each.IsErased
        ? RecordBytes
        : EventChunk.SizeOf(each) + RecordBytes + (6 * each.Headers.Count) + (each is { Type: "", MessageId: "" } ? 0 : OwnHeadersBytes)
            + (each.Trace is { } trace ? TraceBytes + trace.State.Length : 0);

    private void ReadEvents(Run run)
    {
        List<Event> events = [];
        var headerBytes = _read is [.., { Form: null }] ? 0 : BatchBytes;
        foreach (var each in view!.Log.Between(run.LogOffset, run.LogEnd - 1))
        {
            var size = SizeOf(each) + (events.Count == 0 ? headerBytes : 0);
            if (!MayTake(size))
            {
                run = run with { Count = each.Offset.Value - run.LogOffset };
                break;
            }

            Take(size);
            events.Add(each);
        }

        _offset = run.End;
        if (events.Count > 0)
        {
            _read.Add(new(run, events));
        }
    }

    private bool NextRun()
    {
        _offset = _runs!.MoveNext() ? Math.Min(_runs.Current.Offset, End) : End;
        return _offset < End;
    }

    private bool Fits(long bytes) => _bytes + bytes <= fetch.MaxBytes && budget.Fits(bytes);

    private bool MayTake(long bytes) => budget.TakenBytes == 0 || Fits(bytes);

    private void Take(long bytes)
    {
        _bytes += bytes;
        budget.TakenBytes += bytes;
    }
}

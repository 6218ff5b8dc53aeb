using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Transfer;

/// <summary>
/// Decides which batches of another member's snapshot this member lacks, and which of its own chunks stand for the others.
/// <para>
/// An offset has the same event on all members, so their chunks need not have the same borders. If the sender has 1–40, 41–90 and 91–120,
/// and this member has 1–30 and 31–100, it keeps 1–30, cuts 31–90 out of its second chunk, and receives 91–120.
/// </para>
/// <para>
/// Later entries only drop events or shorten them. So older events are the sender's if they are as many, and as long.
/// </para>
/// </summary>
internal sealed class TransferPlan
{
    private readonly BatchIndex _offer;
    private readonly HeldBatches[] _held;
    private readonly SliceReader _reader = new();
    private readonly Dictionary<BatchId, ChunkPlace> _places = [];

    /// <summary>The runs that begin within each batch.</summary>
    private readonly Dictionary<BatchId, List<HeldRun>> _runs = [];
    private HeldRun? _openRun;
    private long _nextOffset;

    /// <summary>Reads held chunks only where compaction or an erasure may have changed their events.</summary>
    /// <param name="offer">The sender's batches.</param>
    /// <param name="held">This member's, the most recent first.</param>
    public TransferPlan(BatchIndex offer, params HeldBatches[] held)
    {
        _offer = offer;
        _held = held;
        foreach (var batch in offer.Batches.Where(batch => batch.Chunk.Place is not null))
        {
            if (SlicesOf(batch) is not { } slices || !TryKeep(batch, slices))
            {
                Missing.Add(batch);
            }
        }
    }

    public List<ListedBatch> Missing { get; } = [];

    /// <summary>About how many bytes the member must write.</summary>
    public long NewBytes => Missing.Sum(batch => (long)batch.Chunk.StoredLength) + Runs.Sum(run => run.NewBytes);

    /// <summary>The member's files that the plan relies on.</summary>
    public IEnumerable<IEventFile> Files => Runs.SelectMany(run => run.Sources).Select(chunk => chunk.Place).OfType<ChunkPlace>()
        .Concat(_places.Values).Select(place => place.File).Distinct();

    private IEnumerable<HeldRun> Runs => _runs.Values.SelectMany(runs => runs);

    /// <summary>Records where a missing batch is stored now.</summary>
    public void Received(BatchId id, ChunkPlace place) => _places[id] = place;

    /// <summary>The chunks that take a batch's place in the snapshot. Those that were cut are in memory.</summary>
    public IEnumerable<EventChunk> Replace(ListedBatch batch) =>
        _runs.TryGetValue(batch.Id, out var runs) ? runs.Select(run => run.Build()) : [batch.Chunk.At(_places[batch.Id])];

    /// <summary>Null if an offset is in no held chunk.</summary>
    private List<HeldSlice>? SlicesOf(ListedBatch batch)
    {
        List<HeldSlice> slices = [];
        for (var offset = batch.Chunk.First; offset <= batch.Chunk.Last; offset = slices[^1].Range.Last + 1)
        {
            if (_held.Select(each => each.Find(batch.Topic, offset)).FirstOrDefault(found => found is not null) is not { } held)
            {
                return null;
            }

            slices.Add(new(held, new(offset, Math.Min(held.Chunk.Last, batch.Chunk.Last))));
        }

        return slices;
    }

    private bool TryKeep(ListedBatch batch, List<HeldSlice> slices)
    {
        if (slices is [{ Batch: { Chunk.Place: { } place } same }] && BatchId.Of(same.Topic, same.Chunk) == batch.Id
            && (batch.Id.IsAsPublished || (HasAllErasures(same) && same.Chunk.Erased.Count == 0)))
        {
            _places[batch.Id] = place;
            return true;
        }

        if (DroppedSince(batch.Chunk, slices) is not { } dropped)
        {
            return false;
        }

        var runs = _runs[batch.Id] = [];
        foreach (var slice in slices)
        {
            // A topic's first chunk must reach its first offset, so it is not split.
            var staysJoined = batch.HasRemovedEvents && runs.Count > 0;
            var continues = slice.Range.First == _nextOffset && _openRun?.IsOnlyOf(slice.Batch) == true;
            if (!staysJoined && !continues)
            {
                _openRun = new();
                runs.Add(_openRun);
            }

            _openRun!.Add(slice, dropped.FindAll(each => slice.Range.First <= each.Offset.Value && each.Offset.Value <= slice.Range.Last));
            _nextOffset = slice.Range.Last + 1;
        }

        return true;
    }

    /// <summary>The held events to drop, so that the rest are the offered ones; null if those cannot be told from the held ones.</summary>
    private List<Event>? DroppedSince(EventChunk offered, List<HeldSlice> slices)
    {
        var isAhead = slices.Exists(slice => slice.Batch.Index > _offer.Index);
        var hasGaps = slices.Exists(slice => slice.Batch.Chunk.HasGaps);
        if (offered.Erased.Count > 0 || (isAhead && hasGaps))
        {
            return null;
        }

        // An erasure encodes a publisher's batch anew.
        var mayLackErasure = offered.Batch is null && !slices.TrueForAll(slice => HasAllErasures(slice.Batch));
        if (!offered.HasGaps && !hasGaps && !mayLackErasure && !isAhead)
        {
            return [];
        }

        List<Event> events = [.. slices.SelectMany(_reader.Read)];
        var dropped = events.FindAll(each => offered.Edits?.IsDropped(each.Offset.Value) == true);
        var areSame = EventTally.Of(events) - EventTally.Of(dropped) == offered.Kept
            && !(isAhead && events.Exists(each => each.IsErased))
            && (!mayLackErasure || HaveLengthOf(offered.Original, events));
        return areSame ? dropped : null;
    }

    private bool HasAllErasures(HeldBatch held) => _offer.LastErasure <= held.Index && held.Index <= _offer.Index;

    /// <summary>An event that has nothing but a key of one byte is as long as its erased form, so the length proves nothing.</summary>
    private static bool HaveLengthOf(EventChunk stored, List<Event> events) =>
        events.Count == stored.Kept.Count
        && !events.Exists(each => each.Key.Length == 1 && EventChunk.SizeOf(each) == 1)
        && EventChunk.Of(stored.Range, 0, events).StoredLength == stored.StoredLength;
}

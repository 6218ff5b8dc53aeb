using System.Collections.Concurrent;
using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Loss;

/// <summary>
/// The chunks that this state has failed to read, and that no other member can supply. A chunk keeps its place until an operator accepts
/// the loss, so a file that is put back ends the loss. Thread-safe.
/// </summary>
internal sealed class EventLosses
{
    private readonly ConcurrentDictionary<EventChunk, EventLog> _unreadable = [];
    private readonly ConcurrentDictionary<string, bool> _damagedTopics = [];
    private volatile bool _isFoundSinceAsked;
    private bool _hadDamage;
    private long _damagedThrough;

    /// <summary>Called on the reading thread when a further chunk is found to be lost.</summary>
    public Action? Found { get; set; }

    /// <summary>
    /// Whether no other member applies this log. Only then may rules go on without a damaged chunk: a member that can read the chunk would
    /// reach another state.
    /// </summary>
    public bool IsOnlyCopy { get; set; }

    /// <summary>The entries through this index may have been applied before, while the lost chunks were still readable.</summary>
    public long ReplaysThrough { get; set; }

    /// <summary>How many of those entries were rejected. The log does not record whether they were rejected the first time too.</summary>
    public int RejectedReplays { get; set; }

    /// <summary>Whether a file has failed since the state was loaded, even if its events have left their topic since.</summary>
    public bool HasMetDamage { get; private set; }

    /// <summary>The topics for which <see cref="HasMetDamage"/> is true.</summary>
    public IEnumerable<string> DamagedTopics => _damagedTopics.Keys;

    /// <summary>Whether a file has failed. A chunk that came lost from a backup is lost in each copy of the state alike.</summary>
    public bool HasDamage => Chunks().Exists(each => !each.Chunk.IsLost);

    /// <summary>
    /// The last entry that rules may have applied without a damaged chunk; 0 if none. A replay that has the chunk can reach another state.
    /// Only the applying thread may ask.
    /// </summary>
    public long DamagedThrough(long applied)
    {
        if (_isFoundSinceAsked || _hadDamage)
        {
            _isFoundSinceAsked = false;
            _hadDamage = HasDamage;
            _damagedThrough = applied;
        }

        return _damagedThrough;
    }

    public bool Contains(EventChunk chunk) => chunk.Kept.Count > 0 && _unreadable.ContainsKey(chunk.Original);

    public void Add(EventLog log, EventChunk chunk)
    {
        if (!chunk.IsLost)
        {
            _damagedTopics[log.Topic] = true;
            HasMetDamage = true;
        }

        if (_unreadable.TryAdd(chunk.Original, log))
        {
            _isFoundSinceAsked |= !chunk.IsLost;
            Found?.Invoke();
        }
    }

    public void Remove(EventChunk chunk) => _unreadable.TryRemove(chunk.Original, out _);

    /// <summary>The lost offsets that the topics still retain, in order. Neighbouring chunks form one range.</summary>
    public List<LostEvents> List()
    {
        List<LostEvents> ranges = [];
        foreach (var lost in Chunks().Select(each => each.Log.OffsetsOf(each.Chunk)))
        {
            if (ranges is [.., var previous] && previous.Topic == lost.Topic && previous.Last + 1 == lost.First)
            {
                ranges[^1] = previous with { Last = lost.Last };
            }
            else
            {
                ranges.Add(lost);
            }
        }

        return ranges;
    }

    /// <summary>The operation that frees a topic from all chunks of a range, also if retention has removed a part of the first.</summary>
    public AcceptLoss Accepting(LostEvents lost)
    {
        var first = Chunks().Find(each => each.Log.Topic == lost.Topic && each.Chunk.Last >= lost.First).Chunk;
        return new(lost.Topic, Math.Min(lost.First, first?.First ?? lost.First), lost.Last);
    }

    /// <summary>The lost chunks in order. Those that have left their topics are forgotten.</summary>
    public List<(EventLog Log, EventChunk Chunk)> Chunks()
    {
        List<(EventLog Log, EventChunk Chunk)> retained = [];
        foreach (var (chunk, log) in _unreadable)
        {
            if (log.Holds(chunk))
            {
                retained.Add((log, chunk));
            }
            else
            {
                Remove(chunk);
            }
        }

        return [.. retained.OrderBy(each => each.Log.Topic, StringComparer.Ordinal).ThenBy(each => each.Chunk.First)];
    }
}

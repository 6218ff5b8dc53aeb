namespace ActorCluster.Core.Events;

/// <summary>The message IDs that a topic has seen within its window. They outlive their events.</summary>
internal sealed class MessageIds
{
    private readonly Dictionary<string, SeenId> _byId = [];
    private readonly Queue<SeenId> _byAge = [];

    /// <summary>When the last one was seen; null if none is remembered.</summary>
    public long? NewestUnixMs { get; private set; }

    /// <summary>Through when IDs are next worth an entry of the log that forgets them: a minute of them at a time.</summary>
    public long? NextToForgetUnixMs => _byAge.TryPeek(out var oldest) ? Math.Min(NewestUnixMs!.Value, oldest.AtUnixMs + 60_000) : null;

    public SeenId[] ToArray() => [.. _byAge];

    /// <summary>The offset of the event with this ID, if it was published after a time.</summary>
    public long? Find(string id, long afterUnixMs) =>
        id.Length > 0 && _byId.TryGetValue(id, out var seen) && seen.AtUnixMs > afterUnixMs ? seen.Offset : null;

    public void Add(SeenId seen)
    {
        _byId[seen.Id] = seen;
        _byAge.Enqueue(seen);
        NewestUnixMs = seen.AtUnixMs;
    }

    public void Forget(long throughUnixMs)
    {
        while (_byAge.TryPeek(out var oldest) && oldest.AtUnixMs <= throughUnixMs)
        {
            _byId.Remove(_byAge.Dequeue().Id);
        }

        if (_byAge.Count == 0 && NewestUnixMs is not null)
        {
            NewestUnixMs = null;
            _byId.TrimExcess();
            _byAge.TrimExcess();
        }
    }
}

internal sealed record SeenId(string Id, long Offset, long AtUnixMs);

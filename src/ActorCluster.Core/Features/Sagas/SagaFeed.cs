using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Sagas;

/// <summary>Questions of read models about sagas. They change nothing that is replicated.</summary>
internal abstract record SagaFeedQuery : Query;

/// <summary>Asks for the <see cref="SagaHead"/>.</summary>
internal sealed record SagaHeadQuery : SagaFeedQuery;

/// <summary>No saga has changed after this entry of the log.</summary>
internal sealed record SagaHead(LogIndex Index) : QueryResult;

/// <summary>Asks for <see cref="SagaOutlines"/>.</summary>
internal sealed record SagaOutlinesQuery : SagaFeedQuery;

/// <summary>All sagas.</summary>
internal sealed record SagaOutlines(IReadOnlyList<SagaOutline> Sagas) : QueryResult;

/// <summary>The main fields of a saga.</summary>
internal sealed record SagaOutline(
    string Id, string Definition, int Version, SagaStatus Status, string? Parent, long StartedUnixMs, long ChangedUnixMs);

/// <summary>Asks for the next <see cref="SagaChanges"/> of a follower. Each change is handed out once.</summary>
internal sealed record SagaChangesQuery(SagaFollower Follower, int MaxSagas) : SagaFeedQuery;

/// <summary>Sagas as they are now.</summary>
/// <param name="Sagas">A deleted one is null. The stamp differs with each change.</param>
/// <param name="Left">How many further sagas have changed.</param>
/// <param name="IsLost">A snapshot has replaced the state that the follower followed: ask with a new follower.</param>
internal sealed record SagaChanges(IReadOnlyList<(string Id, long Stamp, SagaState? Saga)> Sagas, int Left, bool IsLost) : QueryResult;

/// <summary>Collects the ids of changed sagas, from its first <see cref="SagaChangesQuery"/> until it is closed.</summary>
/// <param name="definition">Only sagas of this definition; null: all.</param>
/// <param name="known">The stamps that its reader has, by id. The follower takes the dictionary over.</param>
internal sealed class SagaFollower(string? definition, Dictionary<string, long> known)
{
    private readonly HashSet<string> _noted = [];
    private readonly Queue<string> _changed = [];
    private volatile bool _isClosed;

    internal Dictionary<string, long>? Known { get; set; } = known;

    internal bool IsClosed => _isClosed;

    internal int Left => _changed.Count;

    /// <summary>Ends the collecting. Any thread may call it.</summary>
    public void Close() => _isClosed = true;

    internal bool Follows(string name) => definition is null || definition == name;

    internal void Note(string id)
    {
        if (_noted.Add(id))
        {
            _changed.Enqueue(id);
        }
    }

    internal string Take()
    {
        _noted.Remove(_changed.Peek());
        return _changed.Dequeue();
    }
}

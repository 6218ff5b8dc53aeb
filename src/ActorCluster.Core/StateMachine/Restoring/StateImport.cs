using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine.Restoring;

/// <summary>
/// Builds a state from the history of another key-value store. After the compacted revision the history must be one that puts and
/// deletions can produce: no revision is missing, and each version of a key follows from the previous one.
/// </summary>
/// <param name="compacted">The oldest revision that can be read; 0 if all can.</param>
public sealed class StateImport(Revision compacted)
{
    /// <summary>A restored log begins after this entry, which must be later than the founders' configuration at index 1.</summary>
    private static readonly EntryId Applied = new(new Term(1), new LogIndex(2));

    private readonly KeyTree _keys = new();
    private readonly LeaseTable _leases = new();
    private readonly ChangeOrder _order = new(default);
    private readonly List<KeyChange> _lastChanges = [];
    private Revision _last = Revision.First;

    private Revision Newest => _last > compacted ? _last : compacted;

    /// <summary>Adds the next change, in the order in which they were written. A deletion has version 0.</summary>
    /// <exception cref="FormatException">The change cannot follow the earlier ones.</exception>
    public void Add(KeyValue change)
    {
        var revision = change.ModRevision;
        if (revision <= Revision.First || revision < _last || revision > Newest.Next)
        {
            throw new FormatException($"revision {revision} follows revision {Newest}");
        }

        var history = _keys.GetOrAdd(change.Key);
        if (change.Key.IsEmpty || !CanFollow(history.Live, change))
        {
            throw new FormatException($"a change in revision {revision} does not fit the history of its key");
        }

        if (revision > _last)
        {
            EndRevision();
            _last = revision;
        }

        history.Add(change with { Key = history.Key });
        _lastChanges.Add(new KeyChange(change, null));
    }

    /// <summary>Adds a lease. Its whole time starts again when a node loads the state.</summary>
    /// <exception cref="FormatException">No such lease can be granted.</exception>
    public void AddLease(long id, long ttlSeconds)
    {
        if (id == 0 || ttlSeconds <= 0 || KvRules.Check(new GrantLease(id, ttlSeconds)) is not null)
        {
            throw new FormatException($"lease {id:x} with a TTL of {ttlSeconds} s is invalid");
        }

        _leases.Grant(id, ttlSeconds);
    }

    /// <summary>Ends the import, and finishes a compaction that the other store had only begun.</summary>
    public ReplicatedState Complete(AuthState auth)
    {
        EndRevision();
        var kept = new KeyTree.Builder();
        foreach (var history in _keys.Walk(KeyRange.Prefix(default)))
        {
            history.Compact(compacted);
            if (history.Count > 0)
            {
                kept.Add(history);
            }
        }

        var head = new StateHead(Applied, 0, Configuration.None, Newest, compacted);
        var store = new KvStore(Newest, compacted, kept.Build(), _leases, [], _order);
        return new ReplicatedState(new MemoryStore(), head, store, new EventStore(), new SagaStore()) { Auth = auth };
    }

    private bool CanFollow(KeyValue? previous, KeyValue change) => (change.IsDeletion, IsCompacted: change.ModRevision <= compacted) switch
    {
        (true, true) => true,
        (true, false) => previous is not null,
        (false, true) => change.Version > 0 && change.CreateRevision > Revision.First && change.CreateRevision <= change.ModRevision,
        (false, false) => change.Version == (previous?.Version ?? 0) + 1
            && change.CreateRevision == (previous?.CreateRevision ?? change.ModRevision),
    };

    private void EndRevision()
    {
        if (_last >= compacted)
        {
            _order.Note([.. _lastChanges]);
        }

        _lastChanges.Clear();
    }
}

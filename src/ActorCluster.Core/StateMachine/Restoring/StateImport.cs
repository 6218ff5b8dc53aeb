using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine.Restoring;

/// <summary>
/// Builds a state from the history of another key-value store. After the compacted revision the history must be one that puts and
/// deletions can produce: no revision is missing, and each version of a key follows from the previous one.
/// </summary>
internal sealed class StateImport
{
    /// <summary>A restored log begins after this entry, which must be later than the founders' configuration at index 1.</summary>
    private static readonly EntryId Applied = new(new Term(1), new LogIndex(2));

    private readonly IStore _store;
    private readonly Revision _compacted;
    private readonly VersionWriter _versions;
    private readonly LeaseTable _leases;
    private readonly Compaction _compaction;
    private KeyVersion? _last;

    /// <summary>Begins an import in memory.</summary>
    /// <param name="compacted">The oldest revision that can be read; 0 if all can.</param>
    public StateImport(Revision compacted)
        : this(compacted, new MemoryStore())
    {
    }

    /// <summary>Begins an import into an empty store.</summary>
    internal StateImport(Revision compacted, IStore store) =>
        (_store, _compacted, _versions, _leases, _compaction) = (store, compacted, new(store), new(store), new(store, default));

    private Revision Last => _last?.Pair.ModRevision ?? Revision.First;

    private Revision Newest => Last > _compacted ? Last : _compacted;

    /// <summary>Adds the next change, in the order in which they were written. A deletion has version 0.</summary>
    /// <exception cref="FormatException">The change cannot follow the earlier ones.</exception>
    public void Add(KeyValue change)
    {
        var revision = change.ModRevision;
        if (revision <= Revision.First || revision < Last || revision > Newest.Next)
        {
            throw new FormatException($"revision {revision} follows revision {Newest}");
        }

        var previous = _store.FindLive(change.Key);
        if (change.Key.IsEmpty || !CanFollow(previous?.Pair, change))
        {
            throw new FormatException($"a change in revision {revision} does not fit the history of its key");
        }

        var before = revision == Last ? _last : null;
        if (before?.Key.Span.SequenceCompareTo(change.Key.Span) > 0)
        {
            _versions.MarkUnordered(revision);
        }

        _last = new KeyVersion(change, (before?.Place + 1) ?? 0, change.Value.Length);
        _versions.Add(_last.Value, previous);
        _compaction.Bytes += change.Bytes;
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
        _compaction.Begin(_compacted);
        _compaction.Continue(long.MaxValue);
        var head = new StateHead(Applied, 0, Configuration.None, Newest, _compacted);
        var keys = new KvStore(_store, Newest, _compaction, _leases, []);
        return new ReplicatedState(_store, head, keys, new EventStore(_store), new SagaStore(_store)) { Auth = auth };
    }

    private bool CanFollow(KeyValue? previous, KeyValue change) => (change.IsDeletion, IsCompacted: change.ModRevision <= _compacted) switch
    {
        (true, true) => true,
        (true, false) => previous is not null,
        (false, true) => change.Version > 0 && change.CreateRevision > Revision.First && change.CreateRevision <= change.ModRevision,
        (false, false) => change.Version == (previous?.Version ?? 0) + 1
            && change.CreateRevision == (previous?.CreateRevision ?? change.ModRevision),
    };
}

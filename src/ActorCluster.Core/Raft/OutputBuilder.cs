using ActorCluster.Core.Raft.Log;
using ActorCluster.Core.Raft.Roles;

namespace ActorCluster.Core.Raft;

/// <summary>
/// Collects the effects of one step. Lists are allocated only when needed, and consecutive steps that change nothing return the same
/// <see cref="Output"/> object.
/// </summary>
internal sealed class OutputBuilder
{
    private readonly List<JournalEvent> _appended = [];
    private List<Envelope>? _send;
    private List<Envelope>? _sendAfterPersist;
    private List<ReadDecision>? _reads;
    private List<ChangeDecision>? _changes;
    private List<PageRequest>? _pages;
    private HardState _initialHardState = HardState.Initial;
    private StoreChunk? _storeChunk;
    private SnapshotInfo? _restore;
    private int _taken;
    private Output? _idleOutput;

    /// <summary>Resets the builder for a new step.</summary>
    public void Begin(Member member)
    {
        _initialHardState = member.HardState;
        _appended.Clear();
        _send = _sendAfterPersist = null;
        _reads = null;
        _storeChunk = null;
        _restore = null;
        _changes = null;
        _pages = null;
        _taken = 0;
    }

    /// <summary>Whether the step has produced anything to write to the journal so far.</summary>
    public bool Persists(Member member) => _appended.Count > 0 || member.HardState != _initialHardState;

    public void Append(JournalEvent journalEvent) => _appended.Add(journalEvent);

    public void Send(NodeId to, RaftMessage message) => (_send ??= []).Add(new Envelope(to, message));

    /// <summary>Queues a vote or an acknowledgement. The state that such a message promises must be on disk before it is sent.</summary>
    public void SendAfterPersist(NodeId to, RaftMessage message) => (_sendAfterPersist ??= []).Add(new Envelope(to, message));

    public void Decide(long readId, LogIndex? index, ReadProof? proof = null) =>
        (_reads ??= []).Add(new ReadDecision(readId, index, proof));

    public void Store(StoreChunk chunk) => _storeChunk = chunk;

    public void Request(PageRequest page) => (_pages ??= []).Add(page);

    public void Restore(SnapshotInfo snapshot) => _restore = snapshot;

    /// <summary>Records how many of the proposed commands were appended.</summary>
    public void Take(int proposals) => _taken = proposals;

    public void Decide(ChangeDecision change) => (_changes ??= []).Add(change);

    /// <summary>Builds the step's output.</summary>
    public Output Finish(Member member, Role next)
    {
        if (member.HardState != _initialHardState)
        {
            Guard.HardState(_initialHardState, member.HardState, member.ToString);
        }

        if (Persists(member))
        {
            member.Disk.Issue(member.Log.Last);
        }
        else if (_send is null && _sendAfterPersist is null && _reads is null && _storeChunk is null && _changes is null && _pages is null)
        {
            return IdleOutput(member, next);
        }

        return new Output(
            next, JournalEvents(member), member.Log.Last, _send ?? [], _sendAfterPersist ?? (IReadOnlyList<Envelope>)[], member.Commit,
            _reads ?? [], next.KnownLeader, next.TransferringTo)
        {
            StoreChunk = _storeChunk,
            Restore = _restore,
            Configuration = member.Configuration,
            RemovedAt = member.RemovedAt,
            Taken = _taken,
            PageRequests = _pages ?? (IReadOnlyList<PageRequest>)[],
            Refused = member.Refused,
            Changes = _changes ?? (IReadOnlyList<ChangeDecision>)[],
        };
    }

    private IReadOnlyList<JournalEvent> JournalEvents(Member member)
    {
        if (member.HardState == _initialHardState)
        {
            return _appended.Count == 0 ? [] : [.. _appended];
        }

        return [new JournalEvent.HardStateChanged(member.HardState), .. _appended];
    }

    private Output IdleOutput(Member member, Role next)
    {
        if (_idleOutput is { } cached && cached.Next == next && cached.Committed == member.Commit
            && cached.PersistedThrough == member.Log.Last
            && cached.Leader == next.KnownLeader && cached.TransferringTo == next.TransferringTo
            && cached.Configuration == member.Configuration && cached.RemovedAt == member.RemovedAt
            && cached.Refused == member.Refused)
        {
            return cached;
        }

        return _idleOutput = new Output(next, [], member.Log.Last, [], [], member.Commit, [], next.KnownLeader, next.TransferringTo)
        {
            Configuration = member.Configuration,
            RemovedAt = member.RemovedAt,
            Refused = member.Refused,
        };
    }
}

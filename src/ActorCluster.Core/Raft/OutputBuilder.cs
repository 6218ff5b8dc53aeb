namespace ActorCluster.Core.Raft;

/// <summary>Gathers what one step asks for. Lists exist only where something is in them; a step that changes nothing gives the same output again.</summary>
internal sealed class OutputBuilder
{
    private readonly List<JournalEvent> _appended = [];
    private List<Envelope>? _send;
    private List<Envelope>? _sendAfterPersist;
    private List<ReadDecision>? _reads;
    private List<ChangeDecision>? _changes;
    private HardState _before = HardState.Initial;
    private StoreChunk? _storeChunk;
    private SnapshotInfo? _restore;
    private int _taken;
    private Output? _quiet;

    /// <summary>A step begins.</summary>
    public void Begin(Member member)
    {
        _before = member.HardState;
        _appended.Clear();
        _send = _sendAfterPersist = null;
        _reads = null;
        _storeChunk = null;
        _restore = null;
        _changes = null;
        _taken = 0;
    }

    /// <summary>Whether the step so far asks the journal for anything.</summary>
    public bool Persists(Member member) => _appended.Count > 0 || member.HardState != _before;

    public void Append(JournalEvent journalEvent) => _appended.Add(journalEvent);

    public void Send(NodeId to, RaftMessage message) => (_send ??= []).Add(new Envelope(to, message));

    /// <summary>For votes and acknowledgements: they promise what must be on disk first.</summary>
    public void SendAfterPersist(NodeId to, RaftMessage message) => (_sendAfterPersist ??= []).Add(new Envelope(to, message));

    public void Decide(long readId, LogIndex? index, ReadProof? proof = null) => (_reads ??= []).Add(new ReadDecision(readId, index, proof));

    public void Store(StoreChunk chunk) => _storeChunk = chunk;

    public void Restore(SnapshotInfo snapshot) => _restore = snapshot;

    /// <summary>So many of the proposed commands are appended.</summary>
    public void Take(int proposals) => _taken = proposals;

    public void Decide(ChangeDecision change) => (_changes ??= []).Add(change);

    /// <summary>The step's output.</summary>
    public Output Finish(Member member, Role next)
    {
        if (member.HardState != _before)
        {
            Guard.HardState(_before, member.HardState, member.ToString);
        }

        if (Persists(member))
        {
            member.PutOut();
        }
        else if (_send is null && _sendAfterPersist is null && _reads is null && _storeChunk is null && _changes is null)
        {
            return Quiet(member, next);
        }

        return new Output(
            next, Journal(member), member.Log.Last, _send ?? [], _sendAfterPersist ?? (IReadOnlyList<Envelope>)[], member.Commit, _reads ?? [], next.KnownLeader,
            next.TransferringTo)
        {
            StoreChunk = _storeChunk,
            Restore = _restore,
            Configuration = member.Configuration,
            RemovedAt = member.RemovedAt,
            Taken = _taken,
            Refused = member.Refused,
            Changes = _changes ?? (IReadOnlyList<ChangeDecision>)[],
        };
    }

    private IReadOnlyList<JournalEvent> Journal(Member member)
    {
        if (member.HardState == _before)
        {
            return _appended.Count == 0 ? [] : [.. _appended];
        }

        return [new JournalEvent.HardStateChanged(member.HardState), .. _appended];
    }

    private Output Quiet(Member member, Role next)
    {
        if (_quiet is { } same && same.Next == next && same.Committed == member.Commit && same.PersistedThrough == member.Log.Last
            && same.Leader == next.KnownLeader && same.TransferringTo == next.TransferringTo
            && same.Configuration == member.Configuration && same.RemovedAt == member.RemovedAt
            && same.Refused == member.Refused)
        {
            return same;
        }

        return _quiet = new Output(next, [], member.Log.Last, [], [], member.Commit, [], next.KnownLeader, next.TransferringTo)
        {
            Configuration = member.Configuration,
            RemovedAt = member.RemovedAt,
            Refused = member.Refused,
        };
    }
}

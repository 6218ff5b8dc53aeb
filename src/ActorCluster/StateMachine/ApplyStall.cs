using ActorCluster.Core.Raft;

namespace ActorCluster.StateMachine;

/// <summary>
/// Finds a state machine that stands still, for example in a read of an event file. The log goes on without it, but sagas, web hooks and
/// the expiry of leases run on the leader's state.
/// </summary>
/// <param name="view">Shows what is committed and applied.</param>
/// <param name="stepAside">Hands leadership over, if this node has it.</param>
internal sealed class ApplyStall(NodeView view, Action stepAside)
{
    private const int ChecksUntilStalled = 5;

    private LogIndex _applied;
    private int _checks;

    /// <summary>To be called every few seconds, by one thread at a time.</summary>
    public IEnumerable<string> Check()
    {
        var applied = view.Machine.Applied.Index;
        (_checks, _applied) = (applied == _applied && applied < view.Member.Commit ? _checks + 1 : 0, applied);
        if (_checks < ChecksUntilStalled)
        {
            return [];
        }

        // At each check, because a member with a high priority is handed leadership back.
        stepAside();
        return ["this node has applied nothing for a while: it loads a snapshot, or its disk hangs"];
    }
}

using ActorCluster.Core.Raft;

namespace ActorCluster.StateMachine;

/// <summary>
/// Detects a stalled state machine, for example one that hangs in a read of an event file. Replication continues without it, but sagas, web
/// hooks and the expiry of leases depend on the leader's state.
/// </summary>
/// <param name="view">Provides the commit index and the applied index.</param>
/// <param name="stepAside">Transfers leadership, if this node is the leader.</param>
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

        // Step aside at every check, because a member with a high priority is handed leadership back.
        stepAside();
        return ["this node has applied nothing for a while: it loads a snapshot, or its disk hangs"];
    }
}

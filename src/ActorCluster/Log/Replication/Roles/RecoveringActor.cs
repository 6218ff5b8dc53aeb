using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Replication.Roles;

/// <summary>Waits until the journal is read, and takes no part meanwhile.</summary>
internal sealed class RecoveringActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules)
{
    protected override void Handle(object message)
    {
        switch (message)
        {
            case RoleMessage.Begin begin:
                Rules.Begin(begin);
                break;
            case PeerEnvelope or Input or RoleMessage.Persisted:
                // Other members repeat their messages, and replies to an earlier role's appends no longer count.
                break;
            default:
                base.Handle(message);
                break;
        }
    }
}

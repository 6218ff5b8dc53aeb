using ActorCluster.Core.Raft;

namespace ActorCluster.Replication;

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

/// <summary>Follows a leader, and hands it the commands of this node's clients.</summary>
internal sealed class FollowerActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules)
{
    protected override bool MaySubmitCommands =>
        Parts.Requests.Commands.HasAny() && Parts.Peers.RoleOf(Rules.Role!.KnownLeader!.Value) is not null;

    protected override void SubmitCommands()
    {
        var (leader, term) = (Rules.Role!.KnownLeader!.Value, Rules.Role.Term);
        while (Parts.Requests.Commands.HasAny())
        {
            var (commands, bytes) = (new List<ForwardedCommand>(), 0L);
            while (bytes < Parts.Settings.Raft.MaxAppendBytes && Parts.Requests.Commands.TryTake(out var pending))
            {
                if (pending.TryHandTo(term))
                {
                    bytes += pending.Bytes.Length;
                    commands.Add(new ForwardedCommand(pending.Number, pending.Bytes));
                }
            }

            if (commands.Count > 0)
            {
                Rules.Outbox.Forward(leader, new ForwardedCommands(term, commands));
            }
        }
    }
}

/// <summary>Stands for election.</summary>
internal sealed class CandidateActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules);

using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Replication.Roles;

/// <summary>Follows a leader, and hands it the commands of this node's clients.</summary>
internal sealed class FollowerActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules)
{
    /// <summary>The last entry when the waiting commands were first seen.</summary>
    private LogIndex? _awaited;

    protected override bool MaySubmitCommands =>
        Parts.Requests.Commands.HasAny() && Parts.Peers.RoleOf(Rules.Role!.KnownLeader!.Value) is not null && !IsReplyComing();

    protected override void SubmitCommands()
    {
        _awaited = null;
        List<ForwardedCommand> small = [];
        List<ForwardedCommand> bulk = [];
        while (Parts.Requests.Commands.TryTake(out var pending))
        {
            if (pending.TryHandTo(Rules.Role!.Term))
            {
                (pending.IsBulk ? bulk : small).Add(new(pending.Number, pending.Bytes));
            }
        }

        Forward(small, isBulk: false);
        Forward(bulk, isBulk: true);
    }

    /// <summary>
    /// Commands that arrive during a flush share the envelope of its acknowledgement, which the leader awaits before its next batch anyway.
    /// They also leave if the other members commit those entries, so a slow disk does not hold them.
    /// </summary>
    private bool IsReplyComing()
    {
        var role = Rules.Role!;
        _awaited = _awaited < role.Log.Last.Index ? _awaited : role.Log.Last.Index;
        return role.Log.Last.Term == role.Term && role.Disk.Last.Index < _awaited && role.Committed < _awaited;
    }

    private void Forward(List<ForwardedCommand> commands, bool isBulk)
    {
        for (var first = 0; first < commands.Count;)
        {
            var end = first + 1;
            var weight = commands[first].Weight;
            while (end < commands.Count && weight + commands[end].Weight <= BulkLane.PieceBytes)
            {
                weight += commands[end++].Weight;
            }

            Rules.Outbox.Forward(Rules.Role!.KnownLeader!.Value, new(Rules.Role.Term, commands[first..end]) { IsBulk = isBulk });
            first = end;
        }
    }
}

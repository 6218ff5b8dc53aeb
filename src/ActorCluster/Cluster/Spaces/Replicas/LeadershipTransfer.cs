using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Gives a group's leadership to its planned leader.</summary>
internal sealed class LeadershipTransfer(NodeId self, NodeBeats beats, MemberControl control, TimeProvider time)
{
    /// <summary>Commands wait during a transfer, so one that fails is not repeated at once.</summary>
    private const long TransferPauseMs = 10_000;

    private long _transferAtMs;

    /// <summary>Transfers leadership to the planned leader, if that is in good health.</summary>
    public async Task ToPlannedLeaderAsync(Layout layout)
    {
        if (layout.Leader != self && time.NowMs >= _transferAtMs && beats.Of(layout.Leader) is { IsAside: false }
            && beats.Of(layout.Leader, layout.Group) is { IsServing: true, Warnings: [] })
        {
            _transferAtMs = time.NowMs + TransferPauseMs;
            await control.TransferLeadershipAsync(layout.Leader);
        }
    }

    /// <summary>This replica is to be removed, so any other voter will do if the planned leader is down.</summary>
    public Task LeaveAsync(Layout layout) => control.TransferLeadershipAsync(beats.IsUp(layout.Leader) ? layout.Leader : null);
}

using ActorCluster.Routing;

namespace ActorCluster.Spaces.Replicas;

/// <summary>A replica that stays awake until this is disposed of.</summary>
internal readonly struct ReplicaUse(ServedReplica served, HostedSpace? awake) : IDisposable
{
    public ServedReplica Served => served;

    public void Dispose() => awake?.EndUse();
}

/// <summary>Lends this node's replicas to requests. Thread-safe.</summary>
internal sealed class ReplicaUses(PlanView plans, PauseWatch pauses, TimeSpan timeout, TimeProvider time)
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Wakes the replica if need be. If the node has no room for it, waits for idle spaces to fall asleep.</summary>
    /// <exception cref="ReadUnavailableException">It cannot run now.</exception>
    public async ValueTask<ReplicaUse> BeginAsync(HostedSpace hosted)
    {
        await pauses.CheckAsync();
        if (!plans.HasGroupOf(hosted.Space))
        {
            throw new ReadUnavailableException($"space '{hosted.Space.Name}' was just deleted, restored or rebuilt: nothing was applied");
        }

        hosted.BeginUse();
        var replica = hosted.Replica ?? await hosted.WakeAsync();
        for (var left = timeout; replica is null && hosted.Shortage is not null && left > RoomPause; left -= RoomPause)
        {
            await Task.Delay(RoomPause, time);
            replica = await hosted.WakeAsync();
        }

        if (replica is not null)
        {
            return new(replica.Served, hosted);
        }

        var cause = hosted.Shortage is { } shortage ? $"waits: {shortage}" : "has stopped";
        hosted.EndUse();
        throw new ReadUnavailableException($"the replica of space '{hosted.Space.Name}' at {hosted.Seat.Node} {cause}");
    }
}

using ActorCluster.Background;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;

namespace ActorCluster.Services;

/// <summary>Gives a node's <see cref="ServiceBoard"/> its time and the registry, and retires the services of deleted spaces.</summary>
/// <param name="board">The node's board.</param>
/// <param name="log">The default space's log.</param>
/// <param name="hasLeader">Whether this node knows that log's leader.</param>
/// <param name="time">Real time, also in a test host.</param>
internal sealed class ServiceUpkeep(ServiceBoard board, ServiceLog log, Func<bool> hasLeader, TimeProvider time)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);

    /// <summary>A later tick means that this node has stood still, and so could hear nobody.</summary>
    private static readonly TimeSpan LongestTick = 2 * Tick;

    private long _tickedAt = time.GetTimestamp();

    public void Start(BackgroundRunner runner)
    {
        var reading = runner.Add(new("the reading of the registry of services", TaskRole.ServingReplica, ReadRegistryAsync));
        runner.On<RegistryTouched>(_ => reading.Wake());
        runner.On<StateReplaced>(_ => reading.Wake());
        runner.Add(BackgroundTask.Every(Tick, "the watch over services", TaskRole.ServingReplica, PassTime));
        runner.Add(BackgroundTask.Every(SweepInterval, "the retirement of deleted spaces' services", TaskRole.Leader, SweepAsync));
    }

    public void PassTime()
    {
        var elapsed = time.GetElapsedTime(_tickedAt);
        _tickedAt = time.GetTimestamp();
        if (hasLeader())
        {
            board.Pass((long)Math.Min(elapsed.TotalMilliseconds, LongestTick.TotalMilliseconds));
        }
    }

    private async Task<NextRun> ReadRegistryAsync(CancellationToken cancellation)
    {
        board.SetRegistered((await log.AskAsync<RegisteredServices>(new RegistryQuery(), Consistency.Local, cancellation)).Services);
        return NextRun.WhenWoken;
    }

    private async Task SweepAsync(CancellationToken cancellation)
    {
        var ofSpaces = board.All.Select(each => each.Id).Where(id => id.Space != Space.Default && board.IsRegistered(id)).ToList();
        var existing = ofSpaces.Count == 0 ? [] : await log.ListSpacesAsync(cancellation);
        foreach (var orphan in ofSpaces.Where(id => !existing.Contains(id.Space)))
        {
            await log.ExecuteAsync(new RetireService(orphan), cancellation);
        }
    }
}

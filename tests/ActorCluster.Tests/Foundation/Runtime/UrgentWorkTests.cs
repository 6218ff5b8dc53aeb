using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class UrgentWorkTests
{
    [Fact]
    public async Task Work_runs_while_the_pool_is_stuck_and_not_again_when_the_pool_reaches_it()
    {
        List<IThreadPoolWorkItem> pool = [];
        var urgent = new UrgentWork((work, _) => pool.Add(work), () => true);
        var runs = 0;

        for (var queued = 1; queued <= 3; queued++)
        {
            urgent.Queue(amount => Interlocked.Add(ref runs, amount), 1, preferLocal: false);
            await Eventually.HoldsAsync("the work has run", () => Volatile.Read(ref runs) == queued);
        }

        pool.ForEach(work => work.Execute());
        Assert.Equal(3, runs);
    }
}

using System.Collections.Concurrent;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Testing;

/// <summary>Runs alone, because these tests fill the thread pool of the whole process, or need it idle.</summary>
[Collection(nameof(ClockThreadPoolTests))]
[CollectionDefinition(nameof(ClockThreadPoolTests), DisableParallelization = true)]
public sealed class ClockThreadPoolTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>Beside a plain timer, the clock waits for the pool until it gives up on it. It must not give up on the job too.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_clock_waits_for_a_periodic_job_and_not_for_other_work_in_the_pool(bool hasPlainTimer)
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        host.Clock.BlockedAfter = hasPlainTimer ? host.Clock.BlockedAfter : TimeSpan.MaxValue;
        var time = host.Services.GetRequiredService<TimeProvider>();
        var (start, days) = (host.Clock.Now, new ConcurrentQueue<int>());
        using var stop = new CancellationTokenSource(LocalCluster.Patience);
        var others = Enumerable.Range(0, 1000).Select(_ => KeepQueuedAsync(stop.Token)).ToList();

        // The timers come after the other work, which would otherwise belong to their flow.
        using var timer = new PeriodicTimer(Day, time);
        using var plain = hasPlainTimer ? time.CreateTimer(_ => { }, null, Day, Day) : null;
        var job = RunJobAsync();

        await host.Clock.AdvanceAsync(30 * Day, stop.Token);

        await stop.CancelAsync();
        timer.Dispose();
        await Task.WhenAll([job, .. others]);
        Assert.Equal(Enumerable.Range(1, 30), days);

        async Task RunJobAsync()
        {
            while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
            {
                for (var hop = 0; hop < 20; hop++)
                {
                    await Task.Yield();
                }

                days.Enqueue((host.Clock.Now - start).Days);
            }
        }
    }

    [Fact]
    [Long]
    public async Task A_timer_of_one_second_does_not_fire_for_each_second_of_a_month()
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        host.Clock.BlockedAfter = TimeSpan.MaxValue;
        var (time, ticks) = (host.Services.GetRequiredService<TimeProvider>(), 0);
        using var timer = time.CreateTimer(_ => Interlocked.Increment(ref ticks), null, TimeSpan.Zero, TimeSpan.FromSeconds(1));

        await host.Clock.AdvanceAsync(30 * Day);

        Assert.InRange(ticks, 1500, 3000);
    }

    private static Task KeepQueuedAsync(CancellationToken stop) => Task.Run(
        async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await Task.Yield();
            }
        },
        CancellationToken.None);
}

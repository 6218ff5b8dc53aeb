using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class ConsumerHealthTests : ConsumerTestBase
{
    private volatile bool _isBroken = true;

    [Theory]
    [InlineData(1000)]
    [InlineData(600_000)]
    public async Task A_handler_that_keeps_failing_is_reported_with_its_exception_until_it_recovers(long backoffMs)
    {
        await using var host = await StartAsync(services =>
            ScriptedHandler.Add(services, FailAsync, options => options.Group = new() { MaxAttempts = 0, BackoffMs = backoffMs }));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await host.Clock.SettleAsync();
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host.Services)).Status);

        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(61));
        Assert.Contains("at offset 1 has failed: IOException: no database", (await HealthAsync(host.Services)).Description);

        _isBroken = false;
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(10));
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host.Services)).Status);
    }

    [Fact]
    public async Task A_dead_letter_that_blocks_its_key_and_a_pause_are_reported()
    {
        await using var host = await StartAsync(services =>
            ScriptedHandler.Add(services, FailAsync, options => options.Group = new() { MaxAttempts = 1 }));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await host.Clock.SettleAsync();
        Assert.Contains("the dead letter at offset 1 blocks its key", (await HealthAsync(host.Services)).Description);

        await host.Cluster.Topics.PauseGroupAsync("t", "g");
        Assert.Contains("the group is paused", (await HealthAsync(host.Services)).Description);
    }

    [Fact]
    public async Task A_handler_that_hangs_is_reported_before_its_timeout()
    {
        await using var host = await StartAsync(services => services
            .AddConsumer<ScriptedHandler>("t", "g", options => options.StopTimeout = TimeSpan.Zero)
            .AddSingleton<Func<TopicEvent<int>, CancellationToken, Task>>(provider =>
                (_, token) => Task.Delay(TimeSpan.FromHours(1), provider.GetRequiredService<TimeProvider>(), token)));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(61));

        var health = await HealthAsync(host.Services);

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("the handler of offset 1 has run for", health.Description);
    }

    [Fact]
    public async Task An_exclusive_member_that_holds_the_group_is_reported()
    {
        await using var host = await StartAsync();
        await host.Cluster.Topics.PublishAsync("t", "k", new Credited(1));
        var forLong = new ConsumerOptions { RedeliverAfter = TimeSpan.FromHours(1) };
        await using var exclusive = host.Cluster.Topics.ConsumeAsync("t", "g", forLong).GetAsyncEnumerator();
        await exclusive.MoveNextAsync();

        using var worker = await JoinAsync<Both>(host.Cluster, options => options.StallTimeout = TimeSpan.FromMilliseconds(1));

        await Eventually.HoldsAsync(
            "health has the cause", async () => (await HealthAsync(worker.Services)).Description?.Contains("exclusive member") == true);
    }

    private Task FailAsync(TopicEvent<int> received, CancellationToken cancellation) =>
        _isBroken ? throw new IOException("no database") : Task.CompletedTask;
}

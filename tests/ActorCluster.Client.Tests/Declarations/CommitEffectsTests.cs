using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

public sealed class CommitEffectsTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Topic("holds")]
    private interface IHoldEvent;

    [Fact]
    public async Task A_commit_raises_an_event_once_and_only_with_its_other_effects()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddWorkflows(tasks =>
            tasks.AddOrchestratorFunc("sum", async context =>
                (await context.WaitForExternalEvent<HoldExpired>("add")).Number + await context.WaitForExternalEvent<int>("add"))));
        var cluster = host.Cluster;
        var first = Repeatable().RaiseEvent("w", "add", new HoldExpired(1));
        Assert.Equal(ErrorCodes.NotFound, await CodeOfAsync(cluster, first));
        await cluster.CommitAsync(new AtomicCommit().StartWorkflow("sum", id: "w"));
        Assert.Equal(ErrorCodes.Conflict, await CodeOfAsync(cluster, new AtomicCommit().IfExists("no").RaiseEvent("w", "add", 100)));
        Assert.False((await cluster.CommitAsync(first)).IsRepeat);
        Assert.True((await cluster.CommitAsync(first)).IsRepeat);
        Assert.Equal(ErrorCodes.Conflict, await CodeOfAsync(cluster, Repeatable().RaiseEvent("w", "add", 1000)));
        await cluster.CommitAsync(new AtomicCommit().RaiseEvent("w", "add", 10));

        var ended = await host.Services.GetRequiredService<DurableTaskClient>().WaitForInstanceCompletionAsync("w", true);
        Assert.Equal(11, ended.ReadOutputAs<int>());
        Assert.True((await cluster.CommitAsync(first)).IsRepeat);
        Assert.Equal(ErrorCodes.Conflict, await CodeOfAsync(cluster, new AtomicCommit().RaiseEvent("w", "add")));
    }

    [Fact]
    public async Task A_commit_replaces_the_delayed_events_of_one_key_and_class()
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        var cluster = host.Cluster;
        await cluster.CommitAsync(new AtomicCommit()
            .PublishLater("a", new HoldExpired(1), s_hour)
            .PublishLater("a", new HoldReminded(2), s_hour)
            .PublishLater("b", new HoldExpired(3), s_hour));
        var replace = Repeatable().CancelDelayed<HoldExpired>("a").PublishLater("a", new HoldExpired(4), 2 * s_hour);
        await cluster.CommitAsync(replace);
        Assert.True((await cluster.CommitAsync(replace)).IsRepeat);
        Assert.Equal(ErrorCodes.Conflict, await CodeOfAsync(cluster, new AtomicCommit().IfExists("no").CancelDelayed("holds", "b")));
        await cluster.CommitAsync(new AtomicCommit().CancelDelayed("missing", "a"));
        await host.Clock.AdvanceAsync(3 * s_hour);

        var appended = await cluster.Topics.ReadAsync("holds").Select(each => each.DataAs<IHoldEvent>()).ToListAsync();
        Assert.Equal([new HoldReminded(2), new HoldExpired(3), new HoldExpired(4)], appended);
        Assert.Null(await cluster.Topics.GetAsync("missing"));
    }

    private static AtomicCommit Repeatable() => new AtomicCommit().Publish("requests", new NewEvent("", "", "1") { MessageId = "m" });

    private static async Task<string> CodeOfAsync(IActorCluster cluster, AtomicCommit commit) =>
        (await Assert.ThrowsAnyAsync<ActorClusterException>(() => cluster.CommitAsync(commit))).Code;

    private sealed record HoldExpired(int Number) : IHoldEvent;

    private sealed record HoldReminded(int Number) : IHoldEvent;
}

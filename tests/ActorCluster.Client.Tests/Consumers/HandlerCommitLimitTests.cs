using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>Commits that a node refuses. Each group allows one attempt, so a used attempt shows as a dead letter.</summary>
public sealed class HandlerCommitLimitTests : ConsumerTestBase
{
    [Fact]
    [Long]
    public async Task A_restricted_user_in_a_space_waits_for_a_missing_permission()
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        var endpoints = $"{local.Nodes[0].Settings.Self.Client}";
        using var open = new ActorClusterClient(endpoints);
        await open.Spaces.CreateAsync("a");
        await open.InSpace("a").Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1 });
        await open.InSpace("a").Topics.PublishAsync("t", "ann", new Debited(5));
        await AddUserAsync(open.Auth, "root");
        await AddUserAsync(open.Auth, "app");
        await open.Auth.GrantPermissionAsync("app", new(PermittedAccess.Read, "+spaces/a/+topics/t"));
        await open.Auth.GrantPermissionAsync("app", new(PermittedAccess.Write, "+spaces/a/+groups/t/g"));
        await open.Auth.GrantPermissionAsync("app", new(PermittedAccess.ReadWrite, "+spaces/a/+topics/accounts"));
        await open.Auth.EnableAsync();
        using var root = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = endpoints, User = "root", Password = "pw" });
        using var app = new ActorClusterClient(
            new ActorClusterClientOptions { Endpoints = endpoints, User = "app", Password = "pw", Space = "a" });

        using var worker = await JoinAsync<Writing>(app);
        await Eventually.HoldsAsync(
            "health names the key", async () => (await HealthAsync(worker.Services)).Description?.Contains("note/ann") == true);
        await root.Auth.GrantPermissionAsync("app", RolePermission.ForPrefix(PermittedAccess.Write, "+spaces/a/note/"));
        await DrainedAsync(root.InSpace("a"));

        Assert.Equal(1, (await root.InSpace("a").Streams.Of<Total>("accounts").LoadAsync("ann")).Version);
        Assert.Equal(0, (await root.Streams.Of<Total>("accounts").LoadAsync("ann")).Version);
        await worker.StopAsync();
    }

    [Fact]
    [Long]
    public async Task A_commit_waits_for_room_in_a_full_space()
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        using var cluster = new ActorClusterClient($"{local.Nodes[0].Settings.Self.Client}");
        await cluster.Spaces.CreateAsync("a", quotaBytes: 100_000);
        var space = cluster.InSpace("a");
        await space.Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1 });
        await space.Topics.PublishAsync("t", "ann", new Debited(5));
        await Eventually.HoldsAsync("the space is full", async () =>
            await Record.ExceptionAsync(() => space.Keys.PutAsync($"{Guid.NewGuid()}", new string('x', 60_000)))
                is ActorClusterException { Code: ErrorCodes.NoSpace });

        using var worker = await JoinAsync<Writing>(space);
        await Eventually.HoldsAsync(
            "health names the quota", async () => (await HealthAsync(worker.Services)).Description?.Contains("quota") == true);
        await cluster.Spaces.SetQuotaAsync("a", 0);
        await DrainedAsync(space);

        Assert.Equal(1, (await space.Streams.Of<Total>("accounts").LoadAsync("ann")).Version);
        await worker.StopAsync();
    }

    [Theory]
    [Long]
    [InlineData(2_000_000)]
    [InlineData(40_000_000)]
    public async Task A_commit_beyond_the_request_limit_is_a_failed_attempt(int bytes)
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        using var cluster = new ActorClusterClient($"{local.Nodes[0].Settings.Self.Client}");
        using var worker = await JoinAsync<Writing>(cluster, options => options.Group = new() { MaxAttempts = 1, BlockKey = false });

        await cluster.Topics.PublishAsync("t", [NewEvent.For("ann", new Debited(bytes)), NewEvent.For("ann", new Debited(5))]);
        await DrainedAsync(cluster);

        Assert.Equal(5, (await cluster.Streams.Of<Total>("accounts").LoadAsync("ann")).State!.Amount);
        var dead = await cluster.Topics.ReadAsync("t.g.dead").SingleAsync();
        Assert.Contains("bytes", dead.Headers["dead-letter-reason"]);
        await worker.StopAsync();
    }

    private static async Task AddUserAsync(IAuthClient auth, string name)
    {
        await auth.AddUserAsync(name, "pw");
        await auth.AddRoleAsync(name);
        await auth.GrantRoleAsync(name, name);
    }

    private sealed class Total
    {
        public decimal Amount { get; private set; }

        public void Apply(Debited debited) => Amount += debited.Amount;
    }

    private sealed class Writing(IActorCluster cluster) : ITopicHandler<Debited>
    {
        public async Task HandleAsync(TopicEvent<Debited> received, CancellationToken cancellationToken) => received.Commit
            .AppendUnchecked(await cluster.Streams.Of<Total>("accounts").LoadAsync(received.Key, cancellationToken), received.Data)
            .Put($"note/{received.Key}", new string('x', (int)received.Data.Amount));
    }
}

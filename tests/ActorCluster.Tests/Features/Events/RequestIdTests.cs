using System.Text.Json;
using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Hosting;
using ActorCluster.Spaces;
using ActorCluster.Testing;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>Request IDs across log formats and users.</summary>
public sealed class RequestIdTests : IDisposable
{
    private readonly string _saga = Path.GetTempFileName();

    public void Dispose() => File.Delete(_saga);

    [Theory]
    [InlineData("", 3)]
    [InlineData("", 25_000)]
    [InlineData("hold-log-format = on", 3)]
    public Task An_id_from_before_the_index_counts_and_its_stream_is_indexed(string settings, int count) =>
        WithNodeAsync(settings, async node =>
        {
            var counters = (await RestoreEarlierAsync(node, count)).Streams.Of<Counter>();
            Assert.Equal(count, await MissingThroughAsync(node));

            foreach (var id in new[] { 0, count / 2, count - 1, count, count, 0 })
            {
                await counters.UpdateAsync("k", $"{id}", _ => [new Counted()]);
            }

            Assert.Equal(new(count + 1), (await counters.LoadAsync("k")).State);
            Assert.Equal(0, await MissingThroughAsync(node));
        });

    [Fact]
    public Task A_forgetting_keeps_the_ids_that_the_index_has_and_those_that_it_lacks() => WithNodeAsync("", async node =>
    {
        var space = await RestoreEarlierAsync(node, 1500);
        var later = NewEvent.For("k", new Counted()) with { Headers = HeadersOf(1500) };
        await space.CommitAsync(new AtomicCommit().Publish(new EventBatch("counters", [later]) { IsUnchecked = true }));
        Assert.Equal(1500, await MissingThroughAsync(node));
        var counters = space.Streams.Of<Counter>();

        await counters.ForgetAsync("k");

        foreach (var id in new[] { "0", "1500" })
        {
            var late = await Assert.ThrowsAsync<ActorClusterException>(() => counters.UpdateAsync("k", id, _ => [new Counted()]));
            Assert.Equal(ErrorCodes.NotFound, late.Code);
        }
    });

    [Fact]
    public Task No_user_can_use_up_the_id_of_another_user_s_commit() => WithNodeAsync("", async node =>
    {
        using var own = node.Node.CreateClient();
        await own.Auth.AddUserAsync("root", "secret");
        await own.Auth.AddUserAsync("shop", "secret");
        await own.Auth.AddRoleAsync("shop");
        await own.Auth.GrantRoleAsync("shop", "shop");
        await own.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "shop/"));
        await own.Auth.EnableAsync();

        var endpoint = $"{node.Node.Settings.Self.Client}";
        List<bool> repeats = [];
        foreach (var user in new[] { "shop", "root", "shop", "root" })
        {
            var options = new ActorClusterClientOptions { Endpoints = endpoint, User = user, Password = "secret" };
            using var client = new ActorClusterClient(options);
            repeats.Add((await client.CommitAsync("r", new AtomicCommit().Put($"{user}/k", ""))).IsRepeat);
        }

        Assert.Equal([false, false, true, true], repeats);
    });

    [Fact]
    public async Task Two_users_with_one_id_start_their_own_instances_and_a_repeat_names_them_again()
    {
        await WithNodeAsync(await DefineSagaAsync(), async node =>
        {
            using var own = node.Node.CreateClient();
            await own.Auth.AddUserAsync("root", "secret");
            await own.Auth.AddUserAsync("ann", "secret");
            await own.Auth.GrantRoleAsync("ann", "root");
            await own.Auth.EnableAsync();

            var first = await StartAsync(node, "root");
            var other = await StartAsync(node, "ann");

            Assert.Empty(first.Intersect(other));
            Assert.Equal(other, await StartAsync(node, "ann"));
        });

        // The route's commit is a repeat of the client's. The result has the saga's ID and the workflow's.
        static async Task<string[]> StartAsync(EventNode node, string user)
        {
            var endpoint = $"{node.Node.Settings.Self.Client}";
            var options = new ActorClusterClientOptions { Endpoints = endpoint, User = user, Password = "secret" };
            using var client = new ActorClusterClient(options);
            var result = await client.CommitAsync("r", new AtomicCommit().StartSaga("wait").StartWorkflow("flow"));

            var login = await node.CallAsync(200, "POST /v3/auth/authenticate", $$"""{"name": "{{user}}", "password": "secret"}""");
            var token = $"Authorization: {login.GetProperty("token")}";
            const string Body = """{"requestId": "r", "start": [{"definition": "wait"}], "startWorkflows": [{"name": "flow"}]}""";
            var repeat = await node.CallAsync(200, "POST /v1/commit", Body, token);
            string[] ids = [.. result.SagaIds, .. result.WorkflowIds];
            Assert.Equal(ids, new[] { $"{repeat.GetProperty("sagaIds")[0]}", $"{repeat.GetProperty("workflowIds")[0]}" });
            await node.CallAsync(200, $"GET /v1/sagas/{ids[0]}", body: null, token);
            await node.CallAsync(200, $"GET /v1/workflows/{ids[1]}", body: null, token);
            return ids;
        }
    }

    [Fact]
    public async Task A_commit_with_an_expired_id_does_not_take_the_earlier_saga_for_its_own()
    {
        var settings = await DefineSagaAsync();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddActorCluster(node => node.Hocon = $"actorcluster.{settings}"));
        await StartAsync();
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(8));

        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(StartAsync)).Code);

        Task StartAsync() => host.Cluster.CommitAsync("r", new AtomicCommit().StartSaga("wait"));
    }

    /// <returns>The node's setting.</returns>
    private async Task<string> DefineSagaAsync()
    {
        await File.WriteAllTextAsync(_saga, """{"name": "wait", "steps": [{"name": "w", "signal": "go"}]}""");
        return $"sagas.definitions = [{JsonSerializer.Serialize(_saga)}]";
    }

    private static Dictionary<string, string> HeadersOf(int id) => new() { ["actorcluster-request"] = $"{id}" };

    /// <summary>Restores a space whose events were appended in format 11, by updates with the IDs from 0 on.</summary>
    private static async Task<IActorCluster> RestoreEarlierAsync(EventNode node, int count)
    {
        var state = new ReplicatedState();
        Apply(new AgreeOnFormat(LogFormat.DeclaredOutcomes));
        foreach (var ids in Enumerable.Range(0, count).Chunk(1000))
        {
            var events = ids.Select(id => new Core.Events.NewEvent(nameof(Counted), "k", "{}"u8.ToArray()) { Headers = HeadersOf(id) });
            Apply(new Core.Events.Publish("counters", [.. events]) { ExpectedVersions = [new("k", ids[0])] });
        }

        using var backup = new MemoryStream();
        await BackupWriter.WriteAsync(state, bytes => backup.WriteAsync(bytes).AsTask());
        backup.Position = 0;
        await node.Client.Spaces.RestoreAsync("earlier", backup, new() { FromSpace = "default", Paused = false });
        return node.Client.InSpace("earlier");

        void Apply(Core.Operation operation)
        {
            var command = new Command(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), [operation]);
            Assert.Null(state.Apply(new(new(1), state.Applied.Index.Next), command).Rejection);
        }
    }

    private static async Task<long> MissingThroughAsync(EventNode node)
    {
        var local = node.Node.Replica.Node;
        using var use = await local.SpaceAccess.UseAsync(local.HostedSpaces.All.Single());
        var query = new StreamQuery("counters", "k", MaxEvents: 1, MaxBytes: 1) { Requests = ["any"] };
        return ((StreamPage)(await use.Replica.ReadAsync(query, Consistency.Linearizable, default)).Result!).RequestsMissingThrough;
    }

    private static async Task WithNodeAsync(string settings, Func<EventNode, Task> test)
    {
        var node = new EventNode { MoreSettings = settings };
        await node.InitializeAsync();
        try
        {
            await test(node);
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Topic("counters")]
    private sealed record Counted;

    private sealed record Counter(int Count)
    {
        public static Counter Create(Counted first) => new(1);

        public Counter Apply(Counted next) => new(Count + 1);
    }
}

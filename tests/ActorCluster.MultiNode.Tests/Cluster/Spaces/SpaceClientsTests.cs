using System.Threading.Channels;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Kafka;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Client;
using ActorCluster.TestSupport;
using Confluent.Kafka;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Other programs' clients, and services that the cluster calls. Each test has a cluster of its own with the space "a".</summary>
[Long]
public sealed class SpaceClientsTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new();
    private ActorClusterClient _own = null!;
    private ServedNode _outside = null!;

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await _cluster.ServeKafkaAsync();
        _own = _cluster.Nodes[0].Node.CreateClient(ServedNode.Patience);
        _outside = _cluster.Without(await _own.Spaces.CreateAsync("a"));
    }

    public async Task DisposeAsync()
    {
        await _own.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [FactNeeding("etcdctl")]
    public async Task A_user_reaches_the_default_space_with_the_permissions_for_it()
    {
        await AddAnnAsync();
        foreach (var node in new[] { _outside, _cluster.With(await _own.Spaces.CreateAsync("a")) })
        {
            var put = await Tool.RunAsync(ForeignProgram.Command(
                "etcdctl", $"--endpoints={node.Client}", "--user=ann:secret", "--dial-timeout=60s", "--command-timeout=60s",
                "put", "k", node.Client));
            Assert.True(put.ExitCode == 0, $"{put}");
            Assert.Equal(node.Client, $"{(await _own.InSpace("a").Keys.GetAsync("k"))?.Value}");
        }

        using var ann = Client("ann", "secret");
        using var wrong = Client("ann", "guess");
        Assert.Null(await _own.Keys.GetAsync("k"));
        Assert.Equal(ErrorCodes.PermissionDenied, await CodeOfAsync(ann.InSpace("default").Keys.GetAsync("k")));
        Assert.Equal(ErrorCodes.Unauthenticated, await CodeOfAsync(wrong.Keys.GetAsync("k")));
        Assert.Equal(ErrorCodes.Unauthenticated, await CodeOfAsync(_cluster.Client.InSpace("a").Keys.GetAsync("k")));
        Assert.Contains("default spaces", (await Assert.ThrowsAsync<ActorClusterException>(() => _own.Auth.DisableAsync())).Message);
    }

    [Fact]
    public async Task A_revocation_holds_in_a_space_when_it_returns()
    {
        await AddAnnAsync();
        using var ann = Client("ann", "secret");
        await ann.Keys.PutAsync("k", "v");

        await _own.Auth.RevokeRoleAsync("ann", "team");

        Assert.All(_cluster.Nodes.Except([_outside]), node =>
            Assert.DoesNotContain("team", node.Node.Replica.View.Auth.Current.State.Users["ann"].Roles));
        Assert.Equal(ErrorCodes.PermissionDenied, await CodeOfAsync(ann.Keys.PutAsync("k", "w")));
    }

    [Fact]
    public async Task A_Kafka_client_reaches_its_users_space_from_any_broker()
    {
        await AddAnnAsync();
        var config = KafkaConfig("security.protocol=sasl_plaintext,sasl.mechanism=PLAIN,sasl.username=ann,sasl.password=secret");
        using var producer = new ProducerBuilder<string, string>(config).Build();
        using var consumer = new ConsumerBuilder<string, string>(config).Build();

        await producer.ProduceAsync("t", new() { Key = "key", Value = "1" });
        consumer.Subscribe("t");

        Assert.Equal("key", (await consumer.TakeAsync(1))[0].Message.Key);
        Assert.Single(await _own.InSpace("a").Topics.ReadAsync("t").ToListAsync());
        Assert.Empty(await _own.Topics.ListAsync());
    }

    [Fact]
    public async Task A_spread_topic_keeps_its_order_while_a_space_moves()
    {
        await _own.Spaces.CreateAsync("b");
        await MemberCommands.ToolAsync(0, "topic", "spread", "t", "--partitions", "5", "--over", "a,b", "--endpoints", _cluster.Endpoints);
        using var producer = new ProducerBuilder<int, int>(KafkaConfig("enable.idempotence=true")).Build();
        using var consumer = new ConsumerBuilder<int, int>(KafkaConfig("")).Build();
        consumer.Subscribe("t");

        var draining = MemberCommands.ToolAsync(0, "member", "drain", "n1", "--endpoints", _cluster.Endpoints);
        var count = 0;
        while (count < 50 || !draining.IsCompleted)
        {
            await Task.WhenAll(
                Enumerable.Range(count, 10).Select(i => producer.ProduceAsync(new TopicPartition("t", i % 5), new() { Value = i })));
            count += 10;
        }

        await draining;
        var taken = await consumer.TakeAsync(count);
        await KafkaReading.BlockAsync(consumer.Commit);
        var expected = Enumerable.Range(0, count).Select(i => (i % 5, (long)i / 5, i)).OrderBy(each => each.Item1);
        var found = taken.Select(each => (each.Partition.Value, each.Offset.Value, each.Message.Value));
        Assert.Equal(expected, found.OrderBy(each => each.Item1));
        Assert.Equal(count / 5 * 2, await _own.InSpace("b").Topics.ReadAsync("t").CountAsync());
        var committed = await KafkaReading.BlockAsync(() => consumer.Committed(ServedNode.Patience));
        Assert.Equal(Enumerable.Repeat(count / 5L, 5), committed.Select(each => each.Offset.Value));
    }

    [Fact]
    public async Task Calls_from_two_spaces_have_different_ids()
    {
        var calls = Channel.CreateUnbounded<Dictionary<string, string>>();
        await using var service = await ScriptedNode.StartAsync(HttpProtocols.Http1, async call =>
            await calls.Writer.WriteAsync(call.Request.Headers.ToDictionary(header => header.Key, header => $"{header.Value}")));
        var url = $"http://{service.Address}/";
        var definition = Path.Combine(_outside.Folder, "saga.json");
        await File.WriteAllTextAsync(definition, $$"""{"name": "d", "steps": [{"name": "pay", "action": {"url": "{{url}}"} }]}""");

        foreach (var (space, prefix) in new[] { ("default", ""), ("a", "a/") })
        {
            string[] at = ["--space", space, "--endpoints", _outside.Client];
            await MemberCommands.ToolAsync(0, ["saga", "start", definition, "{}", "--id", "s", .. at]);
            Assert.Equal($"{prefix}s/0/action", await NextAsync("Idempotency-Key"));
            await MemberCommands.ToolAsync(0, ["group", "create", "t", "g", "--webhook", url, "--secret", "secret", .. at]);
            await _own.InSpace(space).Topics.PublishAsync("t", NewEvent.Of("type", "key", 1));
            Assert.Equal($"{prefix}t/g/1", await NextAsync("webhook-id"));
        }

        async Task<string?> NextAsync(string header)
        {
            var headers = await calls.Reader.ReadAsync().AsTask().WaitAsync(ServedNode.Patience);
            return headers[header];
        }
    }

    private static async Task<string> CodeOfAsync(Task call) => (await Assert.ThrowsAsync<ActorClusterException>(() => call)).Code;

    private ActorClusterClient Client(string user, string password) =>
        new(new ActorClusterClientOptions { Endpoints = _outside.Client, User = user, Password = password });

    private Dictionary<string, string> KafkaConfig(string settings) =>
        $"bootstrap.servers={_outside.Node.Settings.Self.Kafka},log_level=0,group.id=g,auto.offset.reset=earliest,{settings}"
            .Split(',', StringSplitOptions.RemoveEmptyEntries).ToDictionary(pair => pair.Split('=')[0], pair => pair.Split('=')[1]);

    private async Task AddAnnAsync()
    {
        await _own.Auth.AddUserAsync("root", "root");
        await _own.Auth.AddUserAsync("ann", "secret");
        await _own.Auth.AddRoleAsync("team");
        await _own.Auth.GrantPermissionAsync("team", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+spaces/a/"));
        await _own.Auth.GrantRoleAsync("ann", "team");
        await _own.Auth.EnableAsync();
        var password = Path.Combine(_outside.Folder, "password");
        await File.WriteAllTextAsync(password, "root");
        await MemberCommands.ToolAsync(
            0, "user", "default-space", "ann", "a", "--endpoints", _outside.Client, "--user", "root", "--password-file", password);
    }
}

using System.Net;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Machine;
using Confluent.Kafka;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Space "a" takes one byte each second, so its first write uses up the limit for the whole test.</summary>
[Long]
public sealed class RateLimitTests : IAsyncLifetime
{
    private static readonly string Value = new('x', 2000);

    private SpaceCluster _cluster = null!;

    private ActorClusterClient Client => _cluster.Client;

    private IEnumerable<Replica> Replicas =>
        _cluster.Nodes.SelectMany(node => node.Node.Replica.Node.Replicas).Where(replica => !replica.IsDefault);

    private long Refusals => Replicas.Sum(replica => replica.Log.Requests.Throttle.Refusals);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task New_data_is_refused_while_other_work_passes_and_the_client_retries()
    {
        await StartAsync(nodes: 1, "actorcluster.requests.timeout = 10s");
        var space = Client.InSpace("a");
        await space.Keys.PutAsync("first", Value);
        var retrying = space.Keys.PutAsync("second", "v");
        using var http = new HttpClient { DefaultRequestHeaders = { { "actorcluster-space", "a" } } };

        using var refused = await http.PostAsync(
            $"http://{_cluster.Nodes[0].Node.Settings.Self.Http}/v1/topics/t/events", new StringContent("1"));

        Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
        Assert.NotNull(refused.Headers.RetryAfter);
        Assert.Contains("rate limit", await refused.Content.ReadAsStringAsync());
        await Eventually.HoldsAsync("the put is refused too", () => Refusals >= 2);
        await space.Keys.DeleteAsync("first");
        await Client.Keys.PutAsync("of default", Value);
        Assert.Null(await space.Keys.GetAsync("second"));
        await Client.Spaces.SetRateLimitAsync("a", new(BytesPerSecond: 0));
        await retrying;
    }

    [Fact]
    public async Task A_node_counts_the_writes_of_the_others()
    {
        await StartAsync(nodes: 3);
        var replicas = Replicas.ToList();
        await PutAsync(replicas[0], 2000);
        await replicas[1].CatchUpAsync(Consistency.Linearizable, default);

        await PutAsync(replicas[1], 1000);

        Assert.InRange(replicas[1].Log.Requests.Throttle.ThrottleTime.TotalSeconds, 2000, 3200);

        static async Task PutAsync(Replica replica, int bytes)
        {
            var put = new Machine.Wire.Operation { Put = new() { Key = ByteString.CopyFrom(new byte[bytes]) } };
            Assert.Null((await replica.ExecuteAsync(CommandBytes.Of(put), default)).Failure);
        }
    }

    [Fact]
    public async Task A_Kafka_producer_is_throttled_without_an_error()
    {
        await StartAsync(nodes: 1, "actorcluster.requests.timeout = 10s");
        await _cluster.ServeKafkaAsync();
        await Client.Spaces.SpreadTopicAsync("t", 1, ["a"]);
        var throttled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var config = new ProducerConfig
        {
            BootstrapServers = $"{_cluster.Nodes[0].Node.Settings.Self.Kafka}",
            MessageSendMaxRetries = 0,
            StatisticsIntervalMs = 100,
        };
        using var producer = new ProducerBuilder<Null, string>(config).SetStatisticsHandler((_, json) => NoteThrottle(json)).Build();

        await producer.ProduceAsync("t", new() { Value = Value });
        await throttled.Task.WaitAsync(ServedNode.Patience);
        var held = producer.ProduceAsync("t", new() { Value = Value });

        await Eventually.HoldsAsync("the log has refused the batch", () => Refusals > 0);
        await Client.Spaces.SetRateLimitAsync("a", new(BytesPerSecond: 0));
        Assert.Equal(1, (await held).Offset.Value);

        void NoteThrottle(string json)
        {
            var brokers = JsonElement.Parse(json).GetProperty("brokers").EnumerateObject();
            if (brokers.Any(broker => broker.Value.GetProperty("throttle").GetProperty("max").GetInt64() > 0))
            {
                throttled.TrySetResult();
            }
        }
    }

    [Fact]
    public async Task A_closed_Kafka_connection_stores_nothing_behind_a_refused_batch()
    {
        await StartAsync(nodes: 1, "actorcluster.requests.timeout = 10s");
        await _cluster.ServeKafkaAsync();
        await Client.Spaces.SpreadTopicAsync("t", 1, ["a"]);
        var throttle = Replicas.Single().Log.Requests.Throttle;
        using (var leaving = Producer(Acks.None))
        {
            await leaving.ProduceAsync("t", new() { Value = Value });
            await Eventually.HoldsAsync("the limit is used up", () => throttle.ThrottleTime > TimeSpan.Zero);
            await leaving.ProduceAsync("t", new() { Value = "refused" });
            await Eventually.HoldsAsync("the batch waits", () => throttle.QueuedCount > 0);
            await leaving.ProduceAsync("t", new() { Value = "behind it" });
        }

        await Eventually.HoldsAsync("the log has refused the batch", () => Refusals > 0);
        await Client.Spaces.SetRateLimitAsync("a", new(BytesPerSecond: 0));

        using var next = Producer(Acks.All);
        Assert.Equal(1, (await next.ProduceAsync("t", new() { Value = "next" })).Offset.Value);

        IProducer<Null, string> Producer(Acks acks) => new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = $"{_cluster.Nodes[0].Node.Settings.Self.Kafka}", Acks = acks }).Build();
    }

    [Fact]
    public async Task A_limit_survives_restores_and_a_restart_but_not_a_deletion()
    {
        await StartAsync(nodes: 1);
        var backup = Path.Combine(_cluster.Nodes[0].Folder, "all.backup");
        await RunAsync(2, "space", "update", "a");
        await RunAsync(2, "space", "update", "a", "--writes-per-second", "-1");
        var missing = await Assert.ThrowsAsync<ActorClusterException>(() => Client.Spaces.SetRateLimitAsync("b", new(1)));
        Assert.Equal(ErrorCodes.NotFound, missing.Code);
        await RunAsync(0, "space", "update", "a", "--writes-per-second", "7");
        Assert.Contains("7 writes/s, 1", await RunAsync(0, "space", "list"));
        await RunAsync(0, "snapshot", "save", backup);

        await RunAsync(0, "space", "restore", "--resume", "a", backup, "--replace", "--bytes-per-second", "9");
        Assert.Equal(new SpaceRateLimit(7, 9), (await _cluster.FindAsync("a")).RateLimit);
        await Client.Spaces.DeleteAsync("a");
        Assert.Null((await Client.Spaces.CreateAsync("a")).RateLimit);

        await using var restored = new ServedNode("m", ServedNode.Member("m"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", backup, "--data", restored.Folder);
        await restored.StartAsync();
        await restored.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await restored.StopAsync();
        await restored.StartAsync();
        await restored.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Contains("7 writes/s, 1", (await restored.RunAsync("space", "list")).Output);
    }

    private async Task StartAsync(int nodes, string settings = "")
    {
        _cluster = new() { Count = nodes, Settings = $"actorcluster.spaces.sleep-after = 1h\n{settings}" };
        await _cluster.InitializeAsync();
        await Eventually.HoldsAsync("the format is agreed", async () =>
            await _cluster.Nodes[0].Node.Replica.Formats.CanUseAsync(Core.Formats.LogFormat.Known, default));
        await RunAsync(0, "space", "create", "a", "--bytes-per-second", "1");
        await Client.InSpace("a").Keys.GetAsync("wakes it");
        await Eventually.HoldsAsync("all replicas serve", () => Replicas.Count(replica => replica.WhenServing.IsCompleted) == nodes);
    }

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var run = await CommandLine.RunAsync([.. arguments, "-e", _cluster.Endpoints]);
        Assert.True(run.ExitCode == exitCode, $"{run.ExitCode}: {run.Error}");
        return run.Output;
    }
}

using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Events;
using ActorCluster.Kafka;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Machine;
using Xunit;

namespace ActorCluster.Tests.Kafka;

/// <summary>Single requests that the clients' own APIs cannot send or show.</summary>
public sealed class KafkaApiTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;
    private KafkaListener _listener = null!;

    private KafkaSocket Socket { get; set; } = null!;

    private KafkaLog Served => KafkaDeclaration.LogOf(_cluster.Nodes[0].Replica);

    public async Task InitializeAsync()
    {
        var port = LocalCluster.FreePorts(1)[0];
        var settings = $$"""
            members.n1.kafka = "127.0.0.1:{{port}}"
            events.max-groups = 2
            kafka { default-partitions = 4, offsets-retention = 200ms }
            """;
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);
        _listener = await KafkaListener.StartAsync(_cluster.Nodes[0]);
        Socket = new(port);
    }

    public async Task DisposeAsync()
    {
        Socket.Dispose();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Topics_get_the_default_partitions_an_ID_and_checked_replicas()
    {
        var used = await DescribeAsync(new(default, "used"));
        Assert.Equal((4, "used"), (used.Partitions.Length, (await DescribeAsync(new(used.Id, ""))).Name));
        var byId = new FetchRequest(-1, 0, 0, 1, 0, 0, -1, [new($"{used.Id}", [new(3, -1, 0, -1, -1, 1)])]);
        var fetched = (await Socket.CallAsync<FetchResponse>(1, 12, byId)).Topics.Single();
        Assert.Equal(($"{used.Id}", KafkaError.None), (fetched.Name, fetched.Partitions[0].Error));
        await Served.ExecuteAsync(CommandBytes.Of(TopicService.OperationOf(new Publish("used", [new("", "", new byte[50])]))), default);
        var dirs = await Socket.CallAsync<DescribeLogDirsResponse>(35, 3, new DescribeLogDirsRequest(null));
        Assert.Equal([50, 0, 0, 0], dirs.Dirs.Single().Topics.Single().Partitions.Select(each => each.Bytes));
        await Socket.CallAsync<DeleteTopicsResponse>(20, 6, new DeleteTopicsRequest([new(null, used.Id)], [], 0));
        Assert.Equal(KafkaError.UnknownTopicId, (await DescribeAsync(new(used.Id, ""))).Error);

        (NewTopic Topic, KafkaError Error, int Partitions)[] cases =
        [
            (new("defaults", -1, -1, [], [new("local.retention.ms", "-2"), new("remote.storage.enable", "false")]), KafkaError.None, 4),
            (new("assigned", -1, -1, [new(1, [1]), new(0, [1])], []), KafkaError.None, 2),
            (new("remote", 1, 1, [], [new("remote.storage.enable", "true")]), KafkaError.InvalidConfig, -1),
            (new("none", 1, 0, [], []), KafkaError.InvalidReplicationFactor, -1),
            (new("both", 1, -1, [new(0, [1])], []), KafkaError.InvalidRequest, -1),
            (new("gap", -1, -1, [new(1, [1])], []), KafkaError.InvalidReplicaAssignment, -1),
            (new("twice", -1, -1, [new(0, [1, 1])], []), KafkaError.InvalidReplicaAssignment, -1),
            (new("stranger", -1, -1, [new(0, [9])], []), KafkaError.InvalidReplicaAssignment, -1),
        ];
        var request = new CreateTopicsRequest([.. cases.Select(each => each.Topic)], 0, false);
        var created = await Socket.CallAsync<CreateTopicsResponse>(19, 7, request);
        Assert.Equal(cases.Select(each => (each.Error, each.Partitions)), created.Topics.Select(each => (each.Error, each.Partitions)));

        var grow = new CreatePartitionsRequest([new("assigned", 4, [new([1])]), new("assigned", 3, [new([1])])], 0, false);
        var grown = await Socket.CallAsync<CreatePartitionsResponse>(37, 3, grow);
        Assert.Equal([KafkaError.InvalidReplicaAssignment, KafkaError.None], grown.Topics.Select(each => each.Error));
    }

    [Fact]
    public async Task Groups_count_against_the_limit_until_they_expire_and_each_heartbeat_restarts_the_session()
    {
        const int sessionMs = 600_000;
        await DescribeAsync(new(default, "t"));
        Assert.Equal(KafkaError.None, await CommitAsync("first"));
        var first = await JoinAsync("first", sessionMs);
        var second = await JoinAsync("second", sessionMs);
        Assert.Equal(KafkaError.PolicyViolation, (await JoinAsync("third", sessionMs)).Error);
        Assert.Equal(KafkaError.PolicyViolation, await CommitAsync("third"));

        await Socket.CallAsync<LeaveGroupResponse>(13, 5, new LeaveGroupRequest("first", null, [new(first.Member, null)]));
        await Eventually.HoldsAsync("the first group has expired", async () => await CommitAsync("third") == KafkaError.None);

        var sentUnixMs = Served.NowUnixMs;
        await Socket.CallAsync<HeartbeatResponse>(12, 4, new HeartbeatRequest("second", second.Generation, second.Member, null));
        var group = (await Served.ReadAsync(new KafkaGroupQuery("second"), default)).Group;
        Assert.InRange(group.ExpiryOf(group.Members[second.Member]) - sentUnixMs, sessionMs, 2 * sessionMs);
    }

    /// <summary>A request whose operation threw in the rules would stop every node that applies it.</summary>
    [Fact]
    public async Task Any_well_formed_request_is_answered_under_seeds()
    {
        using var session = KafkaDeclaration.BrokerOf(_cluster.Nodes[0].Replica).NewSession(new("", () => { }, default));
        var handlers = KafkaDeclaration.HandlersOf(_cluster.Nodes[0].Replica);
        foreach (var seed in Tier.Seeds(0, Tier.Pick(4, 100)))
        {
            var random = new Random(seed);
            foreach (var header in RandomRequests.Headers.OrderBy(_ => random.Next()).Where(each => ApiTable.Find(each) is not null))
            {
                var request = RandomRequests.Of(header, random);
                request = request is FetchRequest fetch ? fetch with { WaitMs = 0 } : request;
                session.Request = header;
                var failure = await Record.ExceptionAsync(async () =>
                    Layout.Write(await ApiTable.Find(header)!.HandleAsync(handlers, session, request), new(), header.Version));
                Assert.True(failure is null, $"seed {seed}, {request}: {failure}");
            }
        }

        Assert.Equal(KafkaError.None, (await DescribeAsync(new(default, "afterwards"))).Error);
    }

    private async Task<TopicMetadata> DescribeAsync(WantedTopic topic) =>
        (await Socket.CallAsync<MetadataResponse>(3, 12, new MetadataRequest([topic]))).Topics.Single();

    private Task<JoinGroupResponse> JoinAsync(string group, int sessionMs) => Socket.CallAsync<JoinGroupResponse>(
        11, 9, new JoinGroupRequest(group, sessionMs, sessionMs, "", "instance", "consumer", [new("range", new byte[6])]));

    private async Task<KafkaError> CommitAsync(string group)
    {
        var request = new OffsetCommitRequest(group, -1, "", null, 0, [new("t", [new(0, 0)])]);
        return (await Socket.CallAsync<OffsetCommitResponse>(8, 8, request)).Topics[0].Partitions[0].Error;
    }
}

using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Kafka;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Tests.Duties;
using Xunit;
using static ActorCluster.Core.Kafka.KafkaError;

namespace ActorCluster.Tests.Kafka;

/// <summary>The user "app" may read and write all topics, and is then allowed to manage some.</summary>
public sealed class ManagedPrefixTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;
    private KafkaListener _listener = null!;

    private ActorClusterClient Own { get; set; } = null!;

    private KafkaSocket Socket { get; set; } = null!;

    public async Task InitializeAsync()
    {
        var port = LocalCluster.FreePorts(1)[0];
        var settings = $"members.n1.kafka = \"127.0.0.1:{port}\"";
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);
        _listener = await KafkaListener.StartAsync(_cluster.Nodes[0]);
        Own = _cluster.Nodes[0].CreateClient();
        Socket = new(port);
        foreach (var name in new[] { "root", "app" })
        {
            await Own.Auth.AddUserAsync(name, "pw");
            await Own.Auth.AddRoleAsync(name);
            await Own.Auth.GrantRoleAsync(name, name);
        }

        await GrantAsync("+topics/");
    }

    public async Task DisposeAsync()
    {
        Socket.Dispose();
        await Own.DisposeAsync();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_requests_of_a_refused_Connect_worker_leave_no_topic_and_succeed_after_a_grant()
    {
        await LogInAsync();
        Assert.Equal(TopicAuthorizationFailed, await CreateAsync("app-offsets"));
        Assert.Equal(TopicAuthorizationFailed, await UseAsync("app-offsets"));
        Assert.Equal(GroupAuthorizationFailed, await JoinAsWorkerAsync("app-workers"));
        Assert.Equal(None, await UseAsync("app-plain"));
        var records = await _cluster.Nodes[0].Replica.AuditAsync();
        Assert.Equal(AuditOutcome.Denied, Assert.Single(records, each => each.Change.Action == "topic.create").Outcome);

        await GrantAsync("+manage/app-");
        Assert.Equal(None, await CreateAsync("app-offsets"));
        Assert.Equal(None, await UseAsync("app-offsets"));
        Assert.Equal(None, await JoinAsWorkerAsync("app-workers"));
        Assert.Equal(GroupAuthorizationFailed, await JoinAsWorkerAsync("workers"));
        Assert.Equal(TopicAuthorizationFailed, await CreateAsync("offsets"));

        await GrantAsync("");
        Assert.Equal(None, await CreateAsync("offsets"));
        Assert.Equal(None, await JoinAsWorkerAsync("workers"));
        Assert.All(await ManageAsync("offsets"), error => Assert.Equal(TopicAuthorizationFailed, error));
    }

    [Fact]
    public async Task Only_the_topics_and_groups_under_the_prefix_are_managed()
    {
        foreach (var (group, topic) in new[] { ("app-own", "app-t"), ("app-foreign", "t"), ("other", "app-t") })
        {
            await UseAsync(topic);
            await Socket.CallAsync<OffsetCommitResponse>(8, 8, new OffsetCommitRequest(group, -1, "", null, 0, [new(topic, [new(0, 0)])]));
        }

        await Own.Auth.RevokePermissionAsync("app", "+topics/", "+topics0");
        await GrantAsync("+manage/app-");
        await LogInAsync();

        var listed = await Socket.CallAsync<ListGroupsResponse>(16, 0, new ListGroupsRequest([], []));
        Assert.Equal(["app-foreign", "app-own"], listed.Groups.Select(each => each.Name).Order());
        var deleted = await Socket.CallAsync<DeleteGroupsResponse>(42, 0, new DeleteGroupsRequest(["app-own", "app-foreign", "other"]));
        Assert.Equal([None, GroupAuthorizationFailed, GroupAuthorizationFailed], deleted.Groups.Select(each => each.Error));
        Assert.All(await ManageAsync("t"), error => Assert.Equal(TopicAuthorizationFailed, error));
        Assert.All(await ManageAsync("app-t"), error => Assert.Equal(None, error));
    }

    [Fact]
    public async Task A_consumer_with_its_own_protocol_type_needs_only_the_permissions_for_its_topics()
    {
        Assert.Equal(None, await JoinAsWorkerAsync("workers"));
        await Own.Auth.RevokePermissionAsync("app", "+topics/", "+topics0");
        await GrantAsync("+topics/t");
        await GrantAsync("+groups/t/");
        await LogInAsync();

        Assert.Equal(GroupAuthorizationFailed, await JoinAsync("g", "custom", SubscriptionTo('u')));
        Assert.Equal(GroupAuthorizationFailed, await JoinAsync("g", "custom", new byte[8]));
        Assert.Equal(GroupAuthorizationFailed, await JoinAsync("workers", "connect", SubscriptionTo('t')));
        Assert.Equal(None, await JoinAsync("g", "custom", SubscriptionTo('t')));
        Assert.Equal(None, (await Socket.CallAsync<DescribeGroupsResponse>(15, 0, new DescribeGroupsRequest(["g"]))).Groups[0].Error);

        static byte[] SubscriptionTo(char topic) => [0, 0, 0, 0, 0, 1, 0, 1, (byte)topic];
    }

    [Fact]
    public async Task A_group_of_workers_is_not_described_to_others_whatever_its_metadata()
    {
        var join = new JoinGroupRequest("app-workers", 60_000, 60_000, "", null, "custom", [new("default", new byte[8])]);
        Assert.Equal(None, (await Socket.CallAsync<JoinGroupResponse>(11, 1, join)).Error);
        await Own.Auth.RevokePermissionAsync("app", "+topics/", "+topics0");
        await LogInAsync();
        Assert.Equal(GroupAuthorizationFailed, await DescribeAsync());

        await GrantAsync("+manage/app-");
        Assert.Equal(None, await DescribeAsync());

        async Task<KafkaError> DescribeAsync() =>
            (await Socket.CallAsync<DescribeGroupsResponse>(15, 0, new DescribeGroupsRequest([join.Group]))).Groups[0].Error;
    }

    private Task GrantAsync(string prefix) =>
        Own.Auth.GrantPermissionAsync("app", RolePermission.ForPrefix(PermittedAccess.ReadWrite, prefix));

    private async Task LogInAsync()
    {
        await Own.Auth.EnableAsync();
        foreach (var step in KafkaCase.LoginOf("app"))
        {
            await Socket.CallAsync(step.Key, step.Version, step.Request(new()), step.Response);
        }
    }

    private async Task<KafkaError[]> ManageAsync(string topic)
    {
        var alter = new AlterConfigsRequest<Config>([new(2, topic, [new("retention.ms", "1")])], false);
        var grow = new CreatePartitionsRequest([new(topic, 2, [])], 0, false);
        var trim = new DeleteRecordsRequest([new(topic, [new(0, -1)])], 0);
        return
        [
            (await Socket.CallAsync<AlterConfigsResponse>(33, 0, alter)).Resources[0].Error,
            (await Socket.CallAsync<CreatePartitionsResponse>(37, 1, grow)).Topics[0].Error,
            (await Socket.CallAsync<DeleteRecordsResponse>(21, 0, trim)).Topics[0].Partitions[0].Error,
            (await Socket.CallAsync<DeleteTopicsResponse>(20, 0, new DeleteTopicsRequest([], [topic], 0))).Topics[0].Error,
        ];
    }

    private async Task<KafkaError> CreateAsync(string topic)
    {
        var request = new CreateTopicsRequest([new(topic, 1, 1, [], [new("cleanup.policy", "compact")])], 0, false);
        return (await Socket.CallAsync<CreateTopicsResponse>(19, 7, request)).Topics[0].Error;
    }

    private async Task<KafkaError> UseAsync(string topic) =>
        (await Socket.CallAsync<MetadataResponse>(3, 12, new MetadataRequest([new(default, topic)]))).Topics[0].Error;

    private Task<KafkaError> JoinAsWorkerAsync(string group) =>
        JoinAsync(group, "connect", [0, 0, 0, 14, .. "http://worker/"u8, .. new byte[8]]);

    private async Task<KafkaError> JoinAsync(string group, string protocolType, byte[] metadata)
    {
        var request = new JoinGroupRequest(group, 60_000, 60_000, "", null, protocolType, [new("default", metadata)]);
        return (await Socket.CallAsync<JoinGroupResponse>(11, 1, request)).Error;
    }
}

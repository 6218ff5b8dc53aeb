using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Hosting;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Schedules;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Subscriptions;
using ActorCluster.Workflows;
using Xunit;
using ActorClusterClient = ActorCluster.Client.ActorClusterClient;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Spaces;

public sealed class SpaceSizeTests : IAsyncLifetime
{
    private const int Quota = 2 << 20;

    private static readonly string Input = $"\"{new string('x', 100_000)}\"";

    private LocalCluster _cluster = null!;
    private ClientListener _listener = null!;
    private ActorClusterClient _client = null!;

    private LocalNode Node => _cluster.Nodes[0].Replica.Node;

    private Replica Awake => Node.Replicas.Single(replica => !replica.IsDefault);

    private HostedSpace Space => Node.HostedSpaces.All.Single();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact, Long]
    public Task Workflows_fill_a_quota_until_they_are_purged() => FillRestartAndPurgeAsync("");

    [Fact, Long]
    public Task Workflows_fill_a_quota_in_the_memory_engine() => FillRestartAndPurgeAsync("store.engine = memory");

    [Fact, Long]
    public async Task A_sleeping_space_shows_its_size_and_refuses_the_request_that_wakes_it()
    {
        await StartAsync("spaces.sleep-after = 1s");
        await FillAsync();

        // Workflows that wait for a worker keep their space awake.
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => ExecuteAsync(new SuspendWorkflow($"w{i}", null))));
        await WhenAsleepAsync();

        await Eventually.HoldsAsync("the list has its size", async () =>
            (await _client.Spaces.ListAsync()).Single(space => space.Name == "a") is { Leader: null, Bytes: > Quota });
        Assert.Equal(Code.NoSpace, (await StartWorkflowAsync("late")).Failure?.Code);
    }

    [Fact, Long]
    public async Task Empty_events_count_until_their_topic_is_deleted()
    {
        await StartAsync("");
        var publish = new Publish("t", [.. Enumerable.Repeat(new NewEvent("", "", default), 1000)]);
        Assert.Null((await ExecuteAsync(ActorCluster.Events.TopicService.OperationOf(publish))).Failure);
        await Eventually.HoldsAsync("they count", () => Space.Bytes >= 16_000);

        await _client.InSpace("a").Topics.DeleteAsync("t");

        Assert.InRange(Space.Bytes!.Value, 0, 1000);
    }

    [Fact, Long]
    public async Task A_subscription_shows_that_it_waits_for_room_and_then_goes_on()
    {
        await StartAsync("");
        var subscribe = new PutSubscription(new("t", "g", SubscriptionAction.Start, "name"), IsFromFirst: true);
        (await ExecuteAsync(SubscriptionKinds.ToWire(subscribe))).EnsureSuccess();
        await _client.Spaces.SetQuotaAsync("a", 50_000);
        await Eventually.HoldsAsync("the node knows the quota", () => Space.Space.QuotaBytes == 50_000);

        await _client.InSpace("a").Topics.PublishAsync("t", ActorCluster.Client.NewEvent.Of("type", "key", Input));

        await Eventually.HoldsAsync("it waits", IsWaiting);
        await _client.Spaces.SetQuotaAsync("a", 0);
        await Eventually.HoldsAsync("it goes on", () => !IsWaiting());

        bool IsWaiting() => Awake.Status().Warnings.Any(text => text.Contains("topic t waits for room: new data is refused"));
    }

    [Fact, Long]
    public async Task In_a_full_space_a_running_saga_publishes_and_ends_while_a_schedule_waits()
    {
        await StartAsync("");
        using var use = await Node.SpaceAccess.UseAsync(Space);
        var sagas = use.Replica.SagaService;
        var definition = """
            {"name": "d", "steps": [{"name": "wait", "signal": "go"}, {"name": "tell", "action": {"publish": {"topic": "t", "type": "e"}}}]}
            """u8.ToArray();
        (await sagas.StartAsync("s", definition, "{}")).EnsureSuccess();
        var everySecond = new ScheduleSpec(new("", EveryMs: 1000), new(ActionKind.Workflow, "name", "1"));
        (await ExecuteAsync(ScheduleKinds.ToWire(new PutSchedule("tick", everySecond, "")))).EnsureSuccess();
        await FillAsync();

        (await sagas.Interventions.SignalAsync("s", "go")).EnsureSuccess();

        Assert.Equal(SagaStatus.Completed, (await sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status);
        await Eventually.HoldsAsync(
            "the schedule waits", () => use.Replica.Status().Warnings.Any(text => text.Contains("1 schedule cannot fire while new data")));
    }

    [Theory, Long]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Deleted_data_leaves_the_disk_despite_a_restart_or_a_sleep(bool isOfKeys, bool restarts)
    {
        await StartAsync(restarts ? "" : "spaces.sleep-after = 1s", quotaBytes: 0);
        var keys = _client.InSpace("a").Keys;
        for (var i = 0; i < 40; i++)
        {
            var noise = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(400_000));
            await (isOfKeys ? keys.PutAsync("k", noise) : (Task)ExecuteAsync(new StartWorkflow($"w{i}", "name", $"\"{noise}\"")));
        }

        await SnapshotAsync();
        Assert.True(BytesOnDisk() > 15 << 20);
        await (isOfKeys ? keys.CompactAsync(await keys.PutAsync("k", "last")) : PurgeAsync(40));
        await SnapshotAsync();

        await (restarts ? RestartAsync() : WhenAsleepAsync());

        await Eventually.HoldsAsync("the files are small", () => BytesOnDisk() < 5 << 20);

        long BytesOnDisk() => new DirectoryInfo(Space.Folder.Path).EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(file => file.Exists ? file.Length : 0);
    }

    private async Task FillRestartAndPurgeAsync(string settings)
    {
        await StartAsync(settings);
        await FillAsync();
        await SnapshotAsync();
        var size = Space.Bytes!.Value;
        Assert.InRange(size, Quota, 3 * Quota);

        await RestartAsync();

        Assert.Equal(Code.NoSpace, (await StartWorkflowAsync("late")).Failure?.Code);
        Assert.InRange(SpaceQuota.SizeOf(Awake.View), size - 1000, size + 1000);
        await PurgeAsync(100);
        Assert.InRange(SpaceQuota.SizeOf(Awake.View), 0, 20_000);
        Assert.Null((await StartWorkflowAsync("late")).Failure);
    }

    private async Task StartAsync(string settings, long quotaBytes = Quota)
    {
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);
        _listener = await ClientListener.StartAsync(_cluster.Nodes[0]);
        _client = new ActorClusterClient($"{_cluster.Nodes[0].Settings.Self.Client}");
        await _client.Spaces.CreateAsync("a", quotaBytes: quotaBytes);
    }

    private async Task RestartAsync()
    {
        await _listener.DisposeAsync();
        await _cluster.KillAsync(_cluster.Nodes[0]);
        await _cluster.StartNodesAsync([new("n1")]);
        _listener = await ClientListener.StartAsync(_cluster.Nodes[0]);
        await Eventually.HoldsAsync("the node knows the space", () => Node.HostedSpaces.All.Any());
    }

    /// <summary>Sends five times the quota at once, and then tops the space up.</summary>
    private async Task FillAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => StartWorkflowAsync($"w{i}")));
        for (var i = 0; i < 30; i++)
        {
            await StartWorkflowAsync($"w{i}");
        }
    }

    private Task PurgeAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async i =>
    {
        await ExecuteAsync(new TerminateWorkflow($"w{i}", null));
        await ExecuteAsync(new PurgeWorkflow($"w{i}"));
    }));

    private Task WhenAsleepAsync() => Eventually.HoldsAsync("it sleeps", () => Space.Folder.IsAsleep);

    private async Task SnapshotAsync()
    {
        using var use = await Node.SpaceAccess.UseAsync(Space);
        await use.Replica.View.KeySpace.WhenCompacted;
        Assert.True(await use.Replica.Maintenance.SnapshotAsync());
    }

    private Task<Answer> StartWorkflowAsync(string id) => ExecuteAsync(new StartWorkflow(id, "name", Input));

    private Task<Answer> ExecuteAsync(WorkflowOperation operation) => ExecuteAsync(WorkflowCommands.ToWire(operation));

    private async Task<Answer> ExecuteAsync(ActorCluster.Machine.Wire.Operation operation)
    {
        using var use = await Node.SpaceAccess.UseAsync(Space);
        return await use.Replica.ExecuteAsync(CommandBytes.Of(operation), default);
    }
}

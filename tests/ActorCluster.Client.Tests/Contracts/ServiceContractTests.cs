using ActorCluster.Client;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

public sealed class ServiceContractTests(EventNode node) : IClassFixture<EventNode>, IAsyncLifetime
{
    private const string Path = "/v1/services/shop/contract";
    private const string Shift = "2 was Canceled, is Shipped";

    private static readonly Build Good = Build.Of<First.OrderPlaced>();
    private static readonly Build Bad = Build.Of<Inserted.OrderPlaced>();

    private readonly string _space = $"s{Guid.NewGuid():N}"[..12];
    private Builds _builds = null!;

    private ClusterCalls Calls => node.Client.Calls.InSpace(_space);

    public async Task InitializeAsync()
    {
        await node.Client.Spaces.CreateAsync(_space);
        _builds = BuildsIn(_space);
    }

    public Task DisposeAsync()
    {
        _builds.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Only_a_changed_build_that_has_started_is_recorded()
    {
        Assert.Equal(0, (await StoredAsync()).Version);

        await _builds.DeployAsync(Good);
        await _builds.DeployAsync(Good);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(Bad));
        var failing = Build.Of<Appended.OrderPlaced>().And(services => services.AddHostedService<FailingStart>());
        await Assert.ThrowsAsync<TimeoutException>(() => _builds.StartAsync(failing));

        Assert.Equal(1, (await StoredAsync()).Version);
    }

    [Fact]
    public async Task Development_only_warns_and_production_still_refuses()
    {
        await _builds.DeployAsync(Good);

        await _builds.DeployAsync(Bad with { Environment = Environments.Development });

        Assert.Single(_builds.Log.Lines, line => line.StartsWith("Warning", StringComparison.Ordinal) && line.Contains(Shift));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(Bad));
    }

    [Fact]
    public async Task A_renamed_service_and_a_restored_space_keep_the_contract_until_the_service_is_retired()
    {
        await _builds.DeployAsync(Good);
        using var backup = new MemoryStream();
        await node.Client.Backups.SaveAsync(backup);
        backup.Position = 0;
        await node.Client.Spaces.RestoreAsync($"{_space}-copy", backup, new() { FromSpace = _space });
        using var ofCopy = BuildsIn($"{_space}-copy");
        var renamed = Bad with { Service = "store", Declare = service => service.TakeOver(from: "shop") };

        Assert.Contains(Shift, (await Assert.ThrowsAsync<InvalidOperationException>(() => ofCopy.StartAsync(Bad))).Message);
        Assert.Contains(Shift, (await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(renamed))).Message);

        await Calls.DeleteAsync("/v1/services/shop", default);
        await _builds.DeployAsync(Bad);
    }

    [Fact]
    public async Task Instances_that_start_without_the_cluster_write_nothing_until_they_have_compared()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        using var own = cluster.Nodes[0].CreateClient();
        using var builds = new Builds($"Endpoints={cluster.Nodes[0].Settings.Self.Client};RetryFor=00:00:01");
        await using (await ClientListener.StartAsync(cluster.Nodes[0]))
        {
            await builds.DeployAsync(Good);
        }

        var bad = await builds.StartAsync(Build.Of<Inserted.OrderPlaced>("shifted"));
        var good = await builds.StartAsync(Build.Of<Appended.OrderPlaced>());
        await Builds.WaitForAsync(bad, HealthStatus.Unhealthy, "contract: it is not compared yet");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => Builds.ClusterOf(bad).Keys.PutAsync("bad", "1"));
        await Builds.ClusterOf(good).Keys.PutAsync("good", "1");

        Assert.Contains(Shift, refusal.Message);
        await Builds.WaitForAsync(bad, HealthStatus.Unhealthy, Shift);
        await Builds.WaitForAsync(good, HealthStatus.Healthy);
        Assert.Null(await own.Keys.GetAsync("bad"));
        Assert.Null(await own.Topics.GetGroupAsync("orders", "shifted"));
    }

    [Fact]
    public async Task A_check_runs_the_validators_of_options()
    {
        var build = Good.And(services => services.AddOptions<BankOptions>().Validate(_ => false, "no bank").ValidateOnStart());

        var (exitCode, output) = await _builds.CheckAsync(build);

        Assert.True(exitCode == 1 && output.Contains("the service would not start: no bank"), output);
    }

    [Fact]
    public async Task A_check_finds_the_instances_that_would_miss_a_renamed_signal()
    {
        var build = new Build(services => services.AddWorkflows(tasks => tasks.AddOrchestrator<Approval>()));
        var workflows = (await _builds.StartAsync(build)).Services.GetRequiredService<DurableTaskClient>();
        foreach (var id in new[] { "keeps", "waits" })
        {
            await workflows.ScheduleNewOrchestrationInstanceAsync(nameof(Approval), 0, new StartOrchestrationOptions(id));
            await workflows.WaitForInstanceStartAsync(id);
        }

        await workflows.RaiseEventAsync("keeps", "approved", true);
        await Eventually.HoldsAsync("the check lists the signal", async () =>
            await _builds.CheckAsync(build) is (0, var listed) && listed.Contains("neither declares nor awaits yet (keeps: approved)"));

        // One assembly cannot have two builds' static fields, so the recorded build gets the former name.
        var stored = await StoredAsync();
        var history = ContractHistory.Decode(stored.History);
        string[] names = [.. history.Last.Names.Select(name => name.Replace("'manager-approved'", "'approved'"))];
        var former = history with { Last = history.Last with { Names = names }, Accepted = ["former"] };
        var body = Json.Of(new StoredContract(stored.Version + 1, former.Encode()));
        await Calls.SendAsync(new ApiRequest(HttpMethod.Put, Path, body), Repetition.OnlyIfNotDone, default);
        var (exitCode, output) = await _builds.CheckAsync(build);

        Assert.True(exitCode == 1 && output.Contains("keeps keeps it"), output);
        Assert.Contains("waits would wait for 'manager-approved'", output);
        var declared = build with { Declare = service => service.AcceptChange("signal 'approved' is left behind") };
        Assert.Equal(0, (await _builds.CheckAsync(declared)).ExitCode);
    }

    private Builds BuildsIn(string space) => new($"Endpoints={node.Node.Settings.Self.Client};Space={space}");

    private async Task<StoredContract> StoredAsync() => (await Calls.GetAsync(Path, default)).Read<StoredContract>();

    private sealed class BankOptions;

    private sealed class Approval : TaskOrchestrator<int, bool>
    {
        private static readonly WorkflowSignal<bool> Approved = new("manager-approved");

        public override async Task<bool> RunAsync(TaskOrchestrationContext context, int input) =>
            await context.WaitForExternalEvent(Approved);
    }

    private sealed class FailingStart : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new TimeoutException();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

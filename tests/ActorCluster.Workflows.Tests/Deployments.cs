using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Core;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A node without a worker, and the hosts of workers that a test starts and stops. Each copies its messages.</summary>
public abstract class Deployments : IAsyncLifetime
{
    private readonly List<IHost> _workers = [];
    private ActorClusterTestHost _node = null!;

    protected ConcurrentQueue<string> Done { get; } = [];

    protected string Steps => string.Join(", ", Done);

    protected ClusterTestClock Clock => _node.Clock;

    protected DurableTaskClient Client => _node.Services.GetRequiredService<DurableTaskClient>();

    protected IActorCluster Cluster => _node.Cluster;

    protected ClusterNode Node => _node.Services.GetRequiredService<ClusterNode>();

    private WorkflowService Service => Node.Replica.WorkflowService;

    /// <summary>The node's settings.</summary>
    protected virtual string Hocon => "";

    public async Task InitializeAsync()
    {
        _node = await ActorClusterTestHost.StartAsync(services =>
            services.AddSingleton(FillableDisk.NewPlatform()).AddActorCluster(node => node.Hocon = Hocon).AddWorkflowClient());
        Clock.AllowsStuckWorkflows = true;
        Clock.AllowsFailures = true;
    }

    public async Task DisposeAsync()
    {
        _workers.ForEach(worker => worker.Dispose());
        await _node.DisposeAsync();
    }

    /// <summary>The worker also has the activity "step", which notes its input. Returns once it is connected.</summary>
    protected async Task<IHost> DeployAsync(Action<DurableTaskRegistry> tasks, Action<IDurableTaskWorkerBuilder>? configure = null)
    {
        var before = await WorkersAsync();

        // These tests deploy changes that a contract would refuse in production.
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        var worker = builder.Services.AddSingleton(_node.Cluster).CopyMessages()
            .AddWorkflows(all => tasks(all.AddActivityFunc<string>("step", (_, step) => Done.Enqueue(step))));
        configure?.Invoke(worker);
        if (!builder.Services.Any(each => each.ServiceType == typeof(ServiceIdentity)))
        {
            builder.Services.AddActorClusterService("shop");
        }

        var host = builder.Build();
        _workers.Add(host);
        await Task.Run(() => host.StartAsync());
        await Eventually.HoldsAsync("the worker is connected", async () => (await WorkersAsync()).Except(before).Any());
        return host;
    }

    protected Task<string> StartAsync(string id = "a", string version = "") =>
        Client.ScheduleNewOrchestrationInstanceAsync("flow", new StartOrchestrationOptions(id) { Version = version });

    protected async Task<OrchestrationMetadata> EndAsync(string id = "a")
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        return await Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, timeout.Token);
    }

    /// <summary>How many log entries the node has applied, once it has done all that is due.</summary>
    protected async Task<long> EntriesAsync()
    {
        await Clock.SettleAsync();
        return Node.Replica.View.Machine.Applied.Index.Value;
    }

    protected Task CancelAsync(string id = "a") => Service.ExecuteAsync(new CancelWorkflow(id, "by a test"), default);

    private protected async Task<WorkflowInfo> InfoAsync(string id = "a")
    {
        var query = new WorkflowQuery(id, WithPayloads: true) { Waits = WaitDepth.ForOne };
        return (await Service.AskAsync<WorkflowFound>(query, Consistency.Local, default)).Workflow!;
    }

    private protected Task AwaitItemAsync(string what, Predicate<WorkItem> matches, string id = "a") => Eventually.HoldsAsync(
        what, async () => (await Service.AskAsync<Items>(new ItemsQuery(id), Consistency.Local, default)).All.Exists(matches));

    private async Task<List<long>> WorkersAsync()
    {
        var duties = await Service.AskAsync<WorkflowDuties>(new WorkflowDutiesQuery(0), Consistency.Local, default);
        return [.. duties.Workers.Select(each => each.Id)];
    }

    private sealed record Items(List<WorkItem> All) : QueryResult;

    private sealed record ItemsQuery(string Id) : RuleQuery
    {
        public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
            (new Items(context.Open<WorkflowStore>().Work.ItemsOf(Id)), null);
    }
}

using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[CollectionDefinition(nameof(WorkflowHost))]
public sealed class WorkflowHostCollection : ICollectionFixture<WorkflowHost>;

/// <summary>A test host with one worker, which runs the orchestrator code that a test gives it. Its JSON has names in snake case.</summary>
public sealed class WorkflowHost : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, Func<TaskOrchestrationContext, Task<object?>>> _code = new();
    private readonly ConcurrentQueue<(string Id, string Step)> _calls = [];
    private ActorClusterTestHost _host = null!;

    /// <summary>The inputs for which the activity "step" throws.</summary>
    public ConcurrentDictionary<string, bool> Broken { get; } = new();

    public IActorCluster Cluster => _host.Cluster;

    public IServiceProvider Services => _host.Services;

    public ClusterTestClock Clock => _host.Clock;

    public DurableTaskClient Client => _host.Services.GetRequiredService<DurableTaskClient>();

    internal ClusterNode Node => _host.Services.GetRequiredService<ClusterNode>();

    /// <summary>Tests share the host, so one's stuck or failed instance must not fail the others.</summary>
    public async Task InitializeAsync()
    {
        _host = await StartHostAsync();
        Clock.AllowsStuckWorkflows = true;
        Clock.AllowsFailures = true;
    }

    private Task<ActorClusterTestHost> StartHostAsync() => ActorClusterTestHost.StartAsync(services => services
        .AddActorCluster(node =>
        {
            node.Json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
            node.Hocon = "actorcluster.breakers.shaky { max-failures = 2, reset-after = 10m, max-reset-after = 10m }";
        })
        .CopyMessages()
        .AddRefusal<DecisionTests.SoldOutException>().AddRefusal<ArgumentException>()
        .AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("test", context => _code[context.InstanceId](context))
            .AddActivityFunc("hang", _ => new TaskCompletionSource().Task)
            .AddActivityFunc<string>("step", (context, step) =>
            {
                _calls.Enqueue((context.InstanceId, step));
                return Broken.GetValueOrDefault(step) ? throw new IOException($"{step} is broken") : Task.CompletedTask;
            })));

    public async Task DisposeAsync() => await _host.DisposeAsync();

    /// <returns>The ID of an instance of "test" that runs the code once somebody starts it.</returns>
    public string Declare<T>(Func<TaskOrchestrationContext, Task<T>> code)
    {
        var id = $"{Guid.NewGuid():N}";
        _code[id] = async context => await code(context);
        return id;
    }

    /// <summary>Starts an instance, and by default waits until it has done all that is due.</summary>
    public async Task<string> StartAsync<T>(Func<TaskOrchestrationContext, Task<T>> code, bool settles = true)
    {
        var id = Declare(code);
        await Client.ScheduleNewOrchestrationInstanceAsync("test", new StartOrchestrationOptions(id));
        await (settles ? Clock.SettleAsync() : Task.CompletedTask);
        return id;
    }

    public async Task<OrchestrationMetadata> GetAsync(string id) => (await Client.GetInstanceAsync(id, getInputsAndOutputs: true))!;

    /// <summary>The inputs of the instance's activities so far.</summary>
    public string StepsOf(string id) => string.Join(", ", _calls.Where(call => call.Id == id).Select(call => call.Step));

    internal async Task<IReadOnlyList<ParkedItem>> ParkedAsync(string id) =>
        (await Node.Replica.WorkflowService.AskAsync<ParkedWork>(new ParkedWorkQuery(id, 10), Consistency.Local, default)).Items;
}

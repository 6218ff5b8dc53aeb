using ActorCluster.Client;
using Microsoft.DurableTask;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Deployments of one workflow that waits for shelves.</summary>
public abstract class WaitDeployments : ServiceDeployments
{
    private int _looks;

    protected static TimeSpan Day => TimeSpan.FromDays(1);

    /// <summary>How often <see cref="HasTen"/> has run.</summary>
    protected int Looks => _looks;

    protected bool HasTen(Shelf? shelf)
    {
        Interlocked.Increment(ref _looks);
        return shelf?.Left >= 10;
    }

    protected Task<IHost> DeployAsync<T>(Func<TaskOrchestrationContext, Task<T>> code, BeginsWith defaults = BeginsWith.Today) =>
        DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", code), defaults);

    /// <summary>Deploys the code, and returns when instance "a" waits.</summary>
    protected async Task<IHost> BeginAsync<T>(Func<TaskOrchestrationContext, Task<T>> code, BeginsWith defaults = BeginsWith.Today)
    {
        var worker = await DeployAsync(code, defaults);
        await StartAsync();
        await Clock.SettleAsync();
        return worker;
    }

    /// <summary>Changes a shelf while no turn runs, and lets the waits look at it.</summary>
    protected async Task FillAsync(int units, string key = "tea")
    {
        await Clock.SettleAsync();
        await AppendAsync(key, units);
        await Clock.SettleAsync();
    }

    /// <summary>Appends an event for each number, in one commit.</summary>
    protected Task AppendAsync(string key, params int[] units) =>
        Cluster.Streams.Of<Shelf>().UpdateAsync(key, _ => [.. units.Select(each => new Filled(each))]);
}

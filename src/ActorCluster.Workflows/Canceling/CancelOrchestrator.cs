using ActorCluster.Workflows.Legacy.Canceling;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Canceling;

/// <summary>Runs the code of any canceled instance as a <see cref="CanceledRun"/>. The SDK has no middleware for that.</summary>
internal sealed class CancelOrchestrator(IServiceProvider services, string worker) : ITaskOrchestrator
{
    /// <summary>The cluster never sees this name.</summary>
    public const string Name = "actorcluster.canceled";

    public Type InputType => typeof(RawInput);

    public Type OutputType => typeof(object);

    /// <summary>A host may call <c>AddWorkflows</c> several times, and may have only activities.</summary>
    public void AddTo(DurableTaskRegistry registry)
    {
        var known = registry.GetOrchestrators().ToList();
        if (known.Count > 0 && !known.Exists(each => each.Key == Name))
        {
            registry.AddOrchestrator(Name, this);
        }
    }

    public Task<object?> RunAsync(TaskOrchestrationContext context, object? input)
    {
        var turn = CanceledTurn.Of(context);
        var versions = OptionsOf<DurableTaskRegistry>().GetOrchestrators().Where(each => each.Key == turn.Workflow);
        var code = versions.ElementAt(turn.Place).Value(services);
        var value = OptionsOf<DurableTaskWorkerOptions>().DataConverter.Deserialize(((RawInput?)input)?.Text, code.InputType);
        var run = turn.EarlierSteps is { } steps
            ? new EarlierCanceledRun(context, steps)
            : new CanceledRun(context, OptionsOf<CancelExceptions>());
        return run.RunAsync(() => code.RunAsync(new CancelableContext(context, run, turn, value), value));
    }

    private T OptionsOf<T>() => services.GetRequiredService<IOptionsMonitor<T>>().Get(worker);

    /// <summary>The worker's converter leaves an input of this type as it is.</summary>
    public sealed record RawInput(string? Text);
}

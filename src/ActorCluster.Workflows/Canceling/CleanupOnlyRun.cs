using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// A canceled run with the defaults of 0.10. Only compensations and marked cleanup take steps, and the instance never completes. Any other
/// step is parked until an operator retries or skips it. Within a canceled scope it is refused instead, so that the compensations need not
/// wait; the cluster then lists it as a problem.
/// </summary>
internal sealed class CleanupOnlyRun(TaskOrchestrationContext sdk, CancelExceptions exceptions) : CanceledRun(sdk, exceptions)
{
    protected override bool SparesLockedCalls => false;

    private bool MustAsk => HasNotice && !IsInCanceledScope && ScopePart.Current is not { IsUndoing: true };

    public override async Task<object?> RunAsync(Func<Task<object?>> code)
    {
        var result = await base.RunAsync(code);
        return HasNotice ? throw new WorkflowCanceledException() : result;
    }

    public override Task<T> Begin<T>(WaitKind kind, Func<Task<T>> call, string name)
    {
        return base.Begin(kind, MustAsk ? CallIfAllowedAsync : call, name);

        async Task<T> CallIfAllowedAsync() => await AskAsync(name) ? await call() : throw Exceptions.Of(kind, name);
    }

    public override void Send(string name, Action send)
    {
        if (MustAsk)
        {
            _ = base.Begin(WaitKind.Entity, SendIfAllowedAsync, name);
        }
        else
        {
            base.Send(name, send);
        }

        async Task<bool> SendIfAllowedAsync()
        {
            var isAllowed = await AskAsync(name);
            if (isAllowed)
            {
                send();
            }

            return isAllowed;
        }
    }

    private Task<bool> AskAsync(string name) => OrchestratorState.AskToRetryAsync(
        Sdk,
        $"the instance is canceled, and its step '{name}' is not marked as cleanup: retry to take the step, or skip it. "
        + "Put cleanup into context.CleanUpAsync or a compensation");
}

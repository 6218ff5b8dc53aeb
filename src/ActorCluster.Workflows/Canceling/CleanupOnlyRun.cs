using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// A canceled run in which only compensations and marked cleanup take steps, and the instance never completes. Any other step is parked
/// until an operator retries or skips it. Within a canceled scope it is refused instead, so that the compensations need not wait; the
/// cluster then lists it as a problem.
/// </summary>
internal sealed class CleanupOnlyRun(TaskOrchestrationContext sdk, RecordedQuestions questions) : CanceledRun(sdk)
{
    private int _stepsAfterNotice;

    protected override bool SparesLockedCalls => false;

    public override async Task<object?> RunAsync(Func<Task<object?>> code)
    {
        var result = await base.RunAsync(code);
        return HasNotice ? throw new WorkflowCanceledException() : result;
    }

    public override Task<T> Begin<T>(WaitKind kind, Func<Task<T>> call, string name)
    {
        var subject = SubjectOfQuestion();
        return base.Begin(kind, subject is null ? call : CallIfAllowedAsync, name);

        async Task<T> CallIfAllowedAsync() => await AskAsync(subject, name) ? await call() : throw new WorkflowCanceledException();
    }

    public override void Send(string name, Action send)
    {
        var subject = SubjectOfQuestion();
        if (subject is not null)
        {
            _ = base.Begin(WaitKind.Entity, SendIfAllowedAsync, name);
        }
        else
        {
            base.Send(name, send);
        }

        async Task<bool> SendIfAllowedAsync()
        {
            var isAllowed = await AskAsync(subject, name);
            if (isAllowed)
            {
                send();
            }

            return isAllowed;
        }
    }

    /// <summary>Counts a step. Returns null if it needs no operator. One that was parked stays so when a deployment marks it.</summary>
    private string? SubjectOfQuestion()
    {
        if (!HasNotice)
        {
            return null;
        }

        var subject = $"step {++_stepsAfterNotice} after the cancel";
        var isUnmarked = !IsInCanceledScope && ScopePart.Current is not { IsUndoing: true };
        return isUnmarked || questions.CountOf(subject) > 0 ? subject : null;
    }

    private Task<bool> AskAsync(string subject, string name) => RecordedQuestions.AskToRetryAsync(
        Sdk,
        subject,
        $"the instance is canceled, and its step '{name}' is not marked as cleanup: retry to take the step, or skip it. "
        + "Put cleanup into context.CleanUpAsync or a compensation");
}

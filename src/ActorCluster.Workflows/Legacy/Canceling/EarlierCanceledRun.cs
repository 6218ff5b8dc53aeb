using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Legacy.Canceling;

/// <summary>
/// Finishes a cancel that has begun under release 0.8.0. That release always ran compensations, and the steps of code that awaits the
/// cancel. It guessed whether any other step was cleanup. So such a step is replayed if the history has it, and is otherwise parked until
/// an operator decides.
/// </summary>
/// <param name="sdk">The SDK's context.</param>
/// <param name="recorded">The result of <see cref="StepsIn"/>.</param>
internal sealed class EarlierCanceledRun(TaskOrchestrationContext sdk, List<string> recorded) : CanceledRun(sdk)
{
    /// <summary>As <see cref="StepsIn"/>, and empty if the node says that a notice which no worker has read is that release's.</summary>
    public static List<string>? StepsOf(P.OrchestratorRequest turn) =>
        turn.Properties.ContainsKey(WorkerProtocol.EarlierCancel) ? [] : StepsIn(turn.PastEvents);

    /// <summary>The names of the steps that were taken without a question, but not of their retries. Null under today's rule.</summary>
    public static List<string>? StepsIn(IEnumerable<P.HistoryEvent> history)
    {
        List<P.HistoryEvent> later = [.. history.SkipWhile(each => !IsEcho(each))];
        if (later is [] || later.Exists(each => each.EventSent?.Name == CleanupEvent))
        {
            return null;
        }

        var unasked = later.Skip(1).TakeWhile(each => !IsEcho(each));
        var calls = unasked.DistinctBy(each => (NameOf(each), each.TaskScheduled?.Input ?? $"{each.EventId}"));
        return [.. calls.Select(NameOf).OfType<string>()];
    }

    public override async Task<object?> RunAsync(Func<Task<object?>> code)
    {
        var result = await base.RunAsync(code);
        return IsHandledByCode || !HasNotice ? result : throw new WorkflowCanceledException();
    }

    public override Task<T> Begin<T>(WaitKind kind, Func<Task<T>> call, string name)
    {
        var task = base.Begin(kind, IsCertain(name) ? call : () => AskAsync(call, name), name);
        if (kind == WaitKind.LockedCall && !Canceled.IsCompleted)
        {
            _ = OutlastCancelAsync(Task.WhenAny(task));
        }

        return task;
    }

    public override void Send(string name, Action send)
    {
        if (IsCertain(name))
        {
            send();
            return;
        }

        _ = Begin(WaitKind.Entity, SendAsync, name);

        Task<bool> SendAsync()
        {
            send();
            return Task.FromResult(true);
        }
    }

    protected override bool Admit(string name) => true;

    protected override void AnnounceCleanup()
    {
    }

    protected override bool FailsLast(OpenWait wait) => false;

    private static bool IsEcho(P.HistoryEvent item) => item.EventSent?.Name == NoticeEvent;

    private static string? NameOf(P.HistoryEvent item) => item switch
    {
        { TimerCreated: not null } => "timer",
        { EntityLockRequested: not null } => "lock",
        _ => item.TaskScheduled?.Name ?? item.SubOrchestrationInstanceCreated?.Name ?? item.EventSent?.Name
            ?? item.EntityOperationCalled?.Operation ?? item.EntityOperationSignaled?.Operation,
    };

    private bool IsCertain(string name) =>
        !HasNotice || recorded.Remove(name) || ScopePart.Current is { IsUndoing: true } || (IsHandledByCode && !IsInCanceledScope);

    private async Task<T> AskAsync<T>(Func<Task<T>> call, string name)
    {
        Sdk.SendEvent(Sdk.InstanceId, NoticeEvent, ""); // Ends the steps that later replays take without a question.
        var question = $"the cancel began under release 0.8.0, which ran only cleanup: retry if '{name}' is cleanup, and skip it otherwise";
        return await OrchestratorState.AskToRetryAsync(Sdk, question) ? await call() : throw new WorkflowCanceledException();
    }

    private async Task OutlastCancelAsync(Task ended)
    {
        if (await Task.WhenAny(ended, Canceled) != ended)
        {
            await OrchestratorState.KeepRunningAsync(Sdk, ended, label: "lock");
        }
    }
}

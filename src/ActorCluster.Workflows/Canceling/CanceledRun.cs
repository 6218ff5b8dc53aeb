using System.Runtime.ExceptionServices;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// One replay of a canceled instance. Up to the cluster's notice it changes nothing. From the notice on, the open waits get no results.
/// At the cancel event, which follows when the children have ended, they throw <see cref="WorkflowCanceledException"/>.
/// </summary>
/// <remarks>This is orchestrator code: one thread runs it, and a task's continuations run before its completion returns.</remarks>
internal sealed class CanceledRun
{
    public const string NoticeEvent = "actorcluster.canceling";

    /// <summary>A loop that ignores its refused steps would never yield its thread. After so many, its next step never ends.</summary>
    private const int MaxRefusals = 10_000;

    private static readonly AsyncLocal<CanceledRun?> Ambient = new();

    /// <summary>
    /// Whether an exception has reached the current method since the cancellation, so that it may be in a <c>catch</c> or <c>finally</c>.
    /// The value flows to the methods that it calls, but not back to its caller. So code does not go on after <c>Task.WhenAny</c>, or
    /// after a helper that has swallowed the exception.
    /// </summary>
    private static readonly AsyncLocal<bool> IsUnwinding = new();

    /// <summary>Flows in the same way. Null if only other exceptions have reached the method.</summary>
    private static readonly AsyncLocal<Unwinding?> LastCancel = new();

    /// <summary>In the order in which they began, which is the same in each replay.</summary>
    private readonly SortedDictionary<int, OpenWait> _open = [];
    private readonly TaskCompletionSource _canceled = new();
    private readonly TaskCompletionSource _stalled = new();
    private readonly TaskOrchestrationContext _sdk;
    private readonly SwallowedThrows _swallowed;
    private readonly DryRun? _dry;
    private readonly RefusedSteps _refused;
    private int _waits;
    private int _refusals;

    /// <summary>How many completions are running their continuations. Until they return, the code may still begin a wait.</summary>
    private int _completing;

    static CanceledRun() => AppDomain.CurrentDomain.FirstChanceException += NoteException;

    private CanceledRun(TaskOrchestrationContext sdk, SwallowedThrows swallowed, DryRun? dry)
    {
        _sdk = sdk;
        _swallowed = swallowed;
        _dry = dry;
        _refused = new(sdk, swallowed);
    }

    /// <summary>Null outside the code of a canceled instance.</summary>
    public static CanceledRun? Current => Ambient.Value;

    public Task Canceled => _canceled.Task;

    /// <summary>Completes if the canceled code waits for nothing that the cluster could end.</summary>
    public Task Stalled => _stalled.Task;

    public bool HasNotice { get; private set; }

    /// <summary>Whether the code awaits the cancel event itself. It may then clean up without an exception, and return a result.</summary>
    public bool IsHandledByCode { get; set; }

    private static bool IsInScope => ScopePart.Current is { IsUndoing: false, Scope.CleansUp: false };

    private static ThrowPoint LastThrow => LastCancel.Value?.Point ?? default;

    private bool MayTakeAnyStep => !HasNotice || ScopePart.Current is { IsUndoing: true } || (IsHandledByCode && !IsInScope);

    public static async Task<object?> RunAsync(
        ITaskOrchestrator code, TaskOrchestrationContext sdk, object? input, SwallowedThrows swallowed, DryRun? dry)
    {
        var run = new CanceledRun(sdk, swallowed, dry);
        Ambient.Value = run;
        _ = run.InterruptAsync();
        try
        {
            var result = await code.RunAsync(new CancelableContext(sdk, run), input);
            return run.HasNotice && !run.IsHandledByCode ? throw new WorkflowCanceledException() : result;
        }
        catch (WorkflowCanceledException) when (run._refused.Exist)
        {
            throw new WorkflowCanceledException(run._refused.Message);
        }
    }

    /// <summary>Begins a call of the SDK, unless the cancellation forbids it.</summary>
    public Task<T> Begin<T>(WaitKind kind, Func<Task<T>> call, string name)
    {
        var isAdmitted = Admit(name);
        if (isAdmitted && _dry is { HasReachedCancel: true })
        {
            return _dry.NextResult<T>();
        }

        var isRefused = !isAdmitted || WaitsTooLong(kind);
        var result = new TaskCompletionSource<T>();
        var wait = new OpenWait(kind, result.Task, result.SetException);
        if (isRefused && Canceled.IsCompleted)
        {
            if (++_refusals <= MaxRefusals)
            {
                wait.Fail(LastThrow);
            }

            return result.Task;
        }

        var task = isRefused ? null : wait.Begin(call);
        _open.Add(++_waits, wait);
        if (task is null)
        {
            wait.Interrupt();
        }
        else
        {
            _ = ForwardAsync(_waits, wait, task, result);
        }

        return result.Task;
    }

    /// <exception cref="WorkflowCanceledException">The code may send no event or signal now.</exception>
    public void CheckSend(string name)
    {
        if (!Admit(name))
        {
            throw new WorkflowCanceledException { LastThrow = LastThrow };
        }
    }

    private static void NoteException(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (Current is { HasNotice: true })
        {
            IsUnwinding.Value = true;
            if (thrown.Exception.GetBaseException() is WorkflowCanceledException canceled)
            {
                canceled.LastThrow = canceled.LastThrow with { Throws = canceled.LastThrow.Throws + 1 };
                LastCancel.Value = new(canceled, canceled.LastThrow);
            }
        }
    }

    /// <summary>Returns false if the code is canceled and is not cleaning up.</summary>
    private bool Admit(string name)
    {
        if (MayTakeAnyStep)
        {
            return true;
        }

        if (!IsUnwinding.Value)
        {
            return false;
        }

        // The turns before the cancel event had no dry run, and must replay as they ran.
        if (Canceled.IsCompleted && _swallowed.Contains(LastThrow, IsInScope))
        {
            _refused.Add(name);
            return false;
        }

        if (LastCancel.Value is { } after)
        {
            _dry?.NoteStep(after, IsInScope);
        }

        return true;
    }

    /// <summary>Cleanup waits for no event. Compensations follow a scope's steps, so those may not wait for long either.</summary>
    private bool WaitsTooLong(WaitKind kind) =>
        !MayTakeAnyStep && (kind == WaitKind.Event || (IsInScope && kind is WaitKind.Timer or WaitKind.Child));

    private async Task InterruptAsync()
    {
        await _sdk.WaitForExternalEvent<object?>(NoticeEvent);
        _sdk.SendEvent(_sdk.InstanceId, NoticeEvent, "");
        HasNotice = true;
        foreach (var wait in _open.Values.Where(each => !each.IsOfCompensation && each.Kind != WaitKind.LockedCall).ToList())
        {
            wait.Interrupt();
        }

        await _sdk.WaitForExternalEvent<object?>(OrchestratorState.CancelEvent);
        _dry?.HasReachedCancel = true;
        Complete(FailInterruptedWaits);
    }

    private void FailInterruptedWaits()
    {
        List<KeyValuePair<int, OpenWait>> waits = [.. _open];
        foreach (var locked in _open.Values.Where(wait => wait.Kind == WaitKind.LockedCall))
        {
            _ = OrchestratorState.KeepRunningAsync(_sdk, locked.Ended.Task, label: "lock");
        }

        _canceled.SetResult();
        foreach (var (number, wait) in waits.Where(each => each.Value.IsInterrupted))
        {
            _open.Remove(number);
            wait.Fail(new(number, Throws: 0));
        }
    }

    private async Task ForwardAsync<T>(int number, OpenWait wait, Task<T> call, TaskCompletionSource<T> result)
    {
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (!wait.IsInterrupted)
        {
            _open.Remove(number);
            wait.Ended.SetResult();
            Complete(() => result.SetFromTask(call));
        }
    }

    private void Complete(Action completion)
    {
        _completing++;
        completion();
        _completing--;
        if (_completing == 0 && _open.Count == 0 && Canceled.IsCompleted)
        {
            _stalled.TrySetResult();
        }
    }
}

using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// One replay of a canceled instance. Up to the cluster's notice it changes nothing. From the notice on, the open waits get no results.
/// At the cancel event, which follows when the children have ended, each of them fails once. The code then runs as written, except that
/// a canceled scope takes no further step.
/// </summary>
/// <remarks>This is orchestrator code: one thread runs it, and a task's continuations run before its completion returns.</remarks>
internal class CanceledRun(TaskOrchestrationContext sdk)
{
    public const string NoticeEvent = "actorcluster.canceling";

    /// <summary>Marks a history that follows this class's rule. A worker of release 0.8.0 cannot replay it, and leaves it alone.</summary>
    public const string CleanupEvent = "actorcluster.cleanup";

    /// <summary>A loop that ignores its refused steps would never yield its thread. After so many, its next step never ends.</summary>
    private const int MaxRefusals = 10_000;

    private static readonly AsyncLocal<CanceledRun?> Ambient = new();

    /// <summary>In the order in which they began, which is the same in each replay.</summary>
    private readonly SortedDictionary<int, OpenWait> _open = [];
    private readonly TaskCompletionSource _canceled = new();
    private readonly TaskCompletionSource _stalled = new();
    private readonly TaskCompletionSource _finished = new();
    private readonly RefusedSteps _refused = new(sdk);

    /// <summary>The calls of locked entities that were open at the notice. Each gets its result, and the next wait fails instead.</summary>
    private readonly HashSet<OpenWait> _spared = [];
    private bool _interruptsNewWaits;
    private bool _hasCodeEnded;
    private int _waits;
    private int _refusals;

    /// <summary>How many completions are running their continuations. Until they return, the code may still begin a wait.</summary>
    private int _completing;

    /// <summary>Null outside the code of a canceled instance.</summary>
    public static CanceledRun? Current => Ambient.Value;

    public Task Canceled => _canceled.Task;

    /// <summary>Completes if the canceled code waits for nothing that the cluster could end.</summary>
    public Task Stalled => _stalled.Task;

    public bool HasNotice { get; private set; }

    /// <summary>Whether the code awaits the cancel event itself.</summary>
    public bool IsHandledByCode { get; set; }

    protected TaskOrchestrationContext Sdk => sdk;

    /// <summary>Whether the wait that follows the open call of a locked entity fails in its place.</summary>
    protected virtual bool SparesLockedCalls => !IsHandledByCode;

    protected bool IsInCanceledScope => HasNotice && ScopePart.Current is { IsUndoing: false, Scope.CleansUp: false };

    public virtual async Task<object?> RunAsync(Func<Task<object?>> code)
    {
        Ambient.Value = this;
        _ = InterruptAsync();
        try
        {
            return await code();
        }
        catch (Exception wrapper) when (wrapper is not WorkflowCanceledException && CancelExceptions.IsCancel(wrapper))
        {
            throw new WorkflowCanceledException(wrapper); // To the cluster, any other type is a failed cleanup.
        }
        finally
        {
            _hasCodeEnded = true;
        }
    }

    /// <summary>Begins a call of the SDK, unless the cancel forbids it.</summary>
    public virtual Task<T> Begin<T>(WaitKind kind, Func<Task<T>> call, string name)
    {
        var result = new TaskCompletionSource<T>();
        var wait = new OpenWait(kind, result.Task, result.SetException);
        var isAdmitted = Admit(name);
        if (!isAdmitted && Canceled.IsCompleted)
        {
            if (++_refusals <= MaxRefusals)
            {
                wait.Fail();
            }
        }
        else if (!isAdmitted || (_interruptsNewWaits && !wait.IsOfCompensation))
        {
            _refused.Add(name);
            _open.Add(++_waits, wait);
            wait.Interrupt();
        }
        else
        {
            var task = wait.Begin(call);
            _open.Add(++_waits, wait);
            _ = ForwardAsync(_waits, wait, task, result);
        }

        return result.Task;
    }

    /// <exception cref="WorkflowCanceledException">The code may send no event or signal now.</exception>
    public virtual void Send(string name, Action send)
    {
        if (!Admit(name))
        {
            throw new WorkflowCanceledException();
        }

        send();
    }

    protected virtual bool Admit(string name)
    {
        if (IsInCanceledScope)
        {
            _refused.Add(name);
        }

        return !IsInCanceledScope;
    }

    /// <summary>The cluster cannot see a wait for an event, so it is told when the code has finished.</summary>
    protected virtual void AnnounceCleanup()
    {
        sdk.SendEvent(sdk.InstanceId, CleanupEvent, "");
        _ = OrchestratorState.KeepRunningAsync(sdk, _finished.Task, label: "cleanup");
    }

    /// <summary>A timer must not win a <c>Task.WhenAny</c>, because the code would take that for a timeout.</summary>
    protected virtual bool FailsLast(OpenWait wait) => wait.Kind == WaitKind.Timer;

    private async Task InterruptAsync()
    {
        await sdk.WaitForExternalEvent<object?>(NoticeEvent);
        sdk.SendEvent(sdk.InstanceId, NoticeEvent, "");
        AnnounceCleanup();
        HasNotice = true;
        List<OpenWait> waits = [.. _open.Values.Where(wait => !wait.IsOfCompensation)];
        waits.FindAll(wait => wait.Kind != WaitKind.LockedCall).ForEach(wait => wait.Interrupt());

        // Beside a failed activity, the wait after a locked call may be cleanup already.
        if (SparesLockedCalls && !waits.Exists(wait => wait.Kind == WaitKind.Task))
        {
            _spared.UnionWith(waits.Where(wait => wait.Kind == WaitKind.LockedCall));
        }

        await sdk.WaitForExternalEvent<object?>(OrchestratorState.CancelEvent);
        Complete(() =>
        {
            _canceled.SetResult();
            FailInterruptedWaits();
        });
    }

    private void FailInterruptedWaits()
    {
        foreach (var (number, wait) in _open.Where(each => each.Value.IsInterrupted).OrderBy(each => FailsLast(each.Value)).ToList())
        {
            _open.Remove(number);
            wait.Fail();
        }
    }

    private async Task ForwardAsync<T>(int number, OpenWait wait, Task<T> call, TaskCompletionSource<T> result)
    {
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (wait.IsInterrupted)
        {
            return;
        }

        _open.Remove(number);
        if (_spared.Remove(wait) && !IsInCanceledScope && call.IsCompletedSuccessfully)
        {
            Complete(() => InterruptWaitsAfter(() => result.SetFromTask(call)));
        }
        else
        {
            Complete(() => result.SetFromTask(call));
        }
    }

    private void InterruptWaitsAfter(Action completion)
    {
        _interruptsNewWaits = true;
        completion();
        _interruptsNewWaits = false;
        if (Canceled.IsCompleted)
        {
            FailInterruptedWaits();
        }
    }

    private void Complete(Action completion)
    {
        _completing++;
        completion();
        if (_completing == 1 && Canceled.IsCompleted)
        {
            CheckForEnd();
        }

        _completing--;
    }

    private void CheckForEnd()
    {
        if (_open.Count == 0)
        {
            _stalled.TrySetResult(); // A scope may begin its compensations now.
        }

        if (_open.Values.All(wait => _hasCodeEnded && !wait.IsOfCompensation && wait.Kind is WaitKind.Timer or WaitKind.Event))
        {
            _open.Values.ToList().ForEach(wait => wait.Interrupt());
            _finished.TrySetResult();
        }
    }
}

using ActorCluster.Client.Wire;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;

namespace ActorCluster.Workflows;

/// <summary>Declares the circuit breakers of a worker's activities. The nodes need no configuration for them.</summary>
public static class ActivityGuards
{
    private const int MostFailures = 1000;

    /// <summary>
    /// Guards all calls of an activity. While this instance's circuit is open, the work goes to other instances, or waits without using an
    /// attempt. After a successful probe, the attempts in flight grow from one.
    /// </summary>
    /// <typeparam name="TActivity">The activity's class. The host's start fails if the worker lacks it.</typeparam>
    /// <param name="worker">The result of <see cref="WorkflowServices.AddWorkflows"/>.</param>
    /// <param name="guard">The breaker, the timeout and the limit.</param>
    /// <exception cref="ArgumentOutOfRangeException">A value of the guard is invalid.</exception>
    public static IDurableTaskWorkerBuilder GuardActivity<TActivity>(this IDurableTaskWorkerBuilder worker, ActivityGuard guard)
        where TActivity : ITaskActivity => worker.GuardActivity(new TaskHandle<object, TActivity>(worker).Name.Name, guard);

    /// <summary>As <see cref="GuardActivity{TActivity}"/>, for an activity that is registered by name.</summary>
    /// <param name="worker">The result of <see cref="WorkflowServices.AddWorkflows"/>.</param>
    /// <param name="name">The activity. The host's start fails if the worker lacks it.</param>
    /// <param name="guard">The breaker, the timeout and the limit.</param>
    /// <exception cref="ArgumentOutOfRangeException">A value of the guard is invalid.</exception>
    public static IDurableTaskWorkerBuilder GuardActivity(this IDurableTaskWorkerBuilder worker, string name, ActivityGuard guard)
    {
        ArgumentNullException.ThrowIfNull(worker);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(guard);
        ArgumentOutOfRangeException.ThrowIfLessThan(guard.MaxFailures, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(guard.MaxFailures, MostFailures);
        var resetAfterMs = MillisecondsOf(guard.ResetAfter, nameof(guard.ResetAfter));
        var longest = guard.MaxResetAfter > guard.ResetAfter ? guard.MaxResetAfter : guard.ResetAfter;
        var breaker = new BreakerDeclaration(
            MillisecondsOf(guard.Timeout, nameof(guard.Timeout)), guard.MaxFailures, resetAfterMs,
            MillisecondsOf(longest, nameof(guard.MaxResetAfter)));
        FlowControl.Declare(worker, all => all.Breakers[name] = breaker);
        return guard.Limit is null ? worker : worker.LimitActivity(name, guard.Limit);
    }

    private static long MillisecondsOf(TimeSpan time, string name)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.FromMilliseconds(1), name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, TimeSpan.FromDays(1), name);
        return (long)time.TotalMilliseconds;
    }
}

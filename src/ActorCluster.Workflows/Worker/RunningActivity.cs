using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>One attempt of an activity, from its arrival until the cluster has its result. Thread-safe.</summary>
internal sealed class RunningActivity
{
    /// <summary>
    /// The SDK gives an activity no token and no task number. But the context returns the very string that the request has as its instance
    /// ID, and this table compares keys by reference.
    /// </summary>
    private static readonly ConditionalWeakTable<string, RunningActivity> ByInstanceId = [];

    private readonly CancellationTokenSource _canceled = new();
    private int _hasHeartbeat;
    private volatile bool _hasEnded;

    public RunningActivity(P.WorkItem item)
    {
        Token = item.CompletionToken;
        Name = item.ActivityRequest.Name;
        var trace = item.ActivityRequest.ParentTraceContext;
        Trace = ActivityContext.TryParse(trace?.TraceParent, trace?.TraceState, isRemote: true, out var parent) ? parent : default;
        var instance = item.ActivityRequest.OrchestrationInstance;
        instance.InstanceId = new string(instance.InstanceId.AsSpan());
        ByInstanceId.AddOrUpdate(instance.InstanceId, this);
    }

    public string Token { get; }

    public string Name { get; }

    /// <summary>The caller's place in its trace; the default outside a trace.</summary>
    public ActivityContext Trace { get; }

    /// <summary>The exception with which the attempt has ended.</summary>
    public Exception? Thrown { get; set; }

    public CancellationToken Cancellation => _canceled.Token;

    /// <summary>As <see cref="Of"/>, but also null if the context has a copy of the instance ID.</summary>
    public static RunningActivity? Find(TaskActivityContext context) =>
        ByInstanceId.TryGetValue(context.InstanceId, out var running) ? running : null;

    /// <summary>Null if the activity does not run on a worker of <see cref="WorkflowServices.AddWorkflows"/>.</summary>
    /// <exception cref="NotSupportedException">It does, but the context has a copy of the instance ID.</exception>
    public static RunningActivity? Of(TaskActivityContext context)
    {
        if (context.InstanceId is not { } id)
        {
            return null;
        }

        if (ByInstanceId.TryGetValue(id, out var running))
        {
            return running;
        }

        var isMissed = ByInstanceId.Any(each => !each.Value._hasEnded && each.Key == id && each.Value.Name == context.Name.Name);
        return isMissed ? throw UnsupportedSdk.Copied($"the instance ID of activity '{context.Name}'") : null;
    }

    public void End() => _hasEnded = true;

    public void Heartbeat() => Volatile.Write(ref _hasHeartbeat, 1);

    public bool TakeHeartbeat() => Interlocked.Exchange(ref _hasHeartbeat, 0) == 1;

    /// <summary>The activity's callbacks run on another thread, so they cannot hold up the caller.</summary>
    public void Cancel() => _ = _canceled.CancelAsync();
}

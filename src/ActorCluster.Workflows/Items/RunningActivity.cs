using System.Globalization;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Items;

/// <summary>One attempt of an activity. Thread-safe.</summary>
internal sealed class RunningActivity(string token, P.ActivityRequest request)
    : HeldItem(token, int.Parse(request.Tags.GetValueOrDefault(WorkerProtocol.Defaults, "0"), CultureInfo.InvariantCulture))
{
    private readonly CancellationTokenSource _canceled = new();
    private int _hasHeartbeat;

    /// <summary>The request with the activity's own input, as the application's interceptors have passed it on.</summary>
    public P.ActivityRequest Request { get; set; } = request;

    /// <summary>The exception with which the attempt has ended.</summary>
    public Exception? Thrown { get; set; }

    public CancellationToken Cancellation => _canceled.Token;

    /// <summary>
    /// Null if the activity does not run on a worker of <see cref="WorkflowServices.AddWorkflows"/>. The attempt's own context works on any
    /// thread, and an application's wrapper around it works in the activity's flow.
    /// </summary>
    public static RunningActivity? Of(TaskActivityContext context) => context switch
    {
        Context own => own.Attempt,
        _ when Current is RunningActivity attempt && attempt.Request.OrchestrationInstance.InstanceId == context.InstanceId => attempt,
        _ => null,
    };

    public TaskActivityContext ContextAround(TaskActivityContext sdk) => new Context(sdk, this);

    public void Heartbeat() => Volatile.Write(ref _hasHeartbeat, 1);

    public bool TakeHeartbeat() => Interlocked.Exchange(ref _hasHeartbeat, 0) == 1;

    /// <summary>The activity's callbacks run on another thread, so they cannot hold up the caller.</summary>
    public void Cancel() => _ = _canceled.CancelAsync();

    private sealed class Context(TaskActivityContext sdk, RunningActivity attempt) : TaskActivityContext
    {
        public RunningActivity Attempt => attempt;

        public override TaskName Name => sdk.Name;

        public override string InstanceId => sdk.InstanceId;

        public override string Version => sdk.Version;
    }
}

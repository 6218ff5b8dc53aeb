using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Canceling;

/// <summary>Names the steps that a cancel has refused, in the history and the log. They may have been meant as cleanup.</summary>
internal sealed partial class RefusedSteps(TaskOrchestrationContext sdk)
{
    private const string EventPrefix = "actorcluster.refused:";
    private const int MaxNames = 10;
    private const int MaxNameLength = 200;

    private readonly HashSet<string> _names = [];

    public void Add(string name)
    {
        if (_names.Count < MaxNames && _names.Add(name))
        {
            sdk.SendEvent(sdk.InstanceId, EventPrefix + string.Concat(name.EnumerateRunes().Take(MaxNameLength)), "");
            LogRefused(sdk.CreateReplaySafeLogger<RefusedSteps>(), sdk.InstanceId, name);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Workflow instance {InstanceId} is canceled, so its step {Step} does not run. "
        + "If the step is cleanup, add it as a compensation in WithCompensationAsync, or put it into CleanUpAsync")]
    private static partial void LogRefused(ILogger logger, string instanceId, string step);
}

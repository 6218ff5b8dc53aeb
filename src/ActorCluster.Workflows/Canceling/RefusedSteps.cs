using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Canceling;

/// <summary>Reports the steps that were refused because no rethrow follows them. Their author may have meant them as cleanup.</summary>
internal sealed partial class RefusedSteps(TaskOrchestrationContext context, SwallowedThrows swallowed)
{
    private const int MaxNames = 10;

    private readonly List<string> _names = [];

    public bool Exist => _names.Count > 0;

    public string Message => $"these steps did not run after the cancel: {string.Join(", ", _names)}. {Advice}";

    private string Advice => swallowed.AreUnknown
        ? "The replay that looks for a rethrow has failed or timed out. Call WaitForCancelAsync before the cleanup, which then needs none."
        : "The code caught the cancellation. To clean up there, rethrow it afterwards or call WaitForCancelAsync.";

    public void Add(string name)
    {
        if (_names.Count < MaxNames && !_names.Contains(name))
        {
            _names.Add(name);
            LogRefused(context.CreateReplaySafeLogger<RefusedSteps>(), context.InstanceId, name, Advice);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Workflow instance {InstanceId} is canceled, so its step {Step} does not run. {Advice}")]
    private static partial void LogRefused(ILogger logger, string instanceId, string step, string advice);
}

using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Worker;

/// <summary>The SDK passes only strings between a task and the worker, so a string's identity carries the rest.</summary>
internal static class UnsupportedSdk
{
    public static NotSupportedException Copied(string what) => new(
        $"version {typeof(TaskActivityContext).Assembly.GetName().Version} of the Durable Task SDK, or an interceptor, has copied {what}: "
        + "use the version that ActorCluster.Workflows references");
}

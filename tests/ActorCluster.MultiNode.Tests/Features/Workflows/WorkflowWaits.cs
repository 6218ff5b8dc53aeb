using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>Waits for instances through the SDK's client, for a limited time.</summary>
internal static class WorkflowWaits
{
    public static async Task<OrchestrationMetadata> EndOfAsync(this DurableTaskClient client, string id)
    {
        using var timeout = new CancellationTokenSource(ServedNode.Patience);
        return await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, timeout.Token);
    }

    /// <summary>The output of an instance that must complete.</summary>
    public static async Task<T?> OutputOfAsync<T>(this DurableTaskClient client, string id)
    {
        var ended = await client.EndOfAsync(id);
        Assert.True(ended.RuntimeStatus == OrchestrationRuntimeStatus.Completed, $"{id} is {ended.RuntimeStatus}: {ended.FailureDetails}");
        return ended.ReadOutputAs<T>();
    }

    public static async Task<T?> RunAsync<T>(this DurableTaskClient client, string name, object? input = null) =>
        await client.OutputOfAsync<T>(await client.ScheduleNewOrchestrationInstanceAsync(name, input));

    public static async Task<OrchestrationMetadata> RunToEndAsync(this DurableTaskClient client, string name, object? input = null) =>
        await client.EndOfAsync(await client.ScheduleNewOrchestrationInstanceAsync(name, input));

    public static Task ReachesAsync(this DurableTaskClient client, string id, OrchestrationRuntimeStatus status) =>
        Eventually.HoldsAsync($"{id} is {status}", async () => (await client.GetInstanceAsync(id))?.RuntimeStatus == status);
}

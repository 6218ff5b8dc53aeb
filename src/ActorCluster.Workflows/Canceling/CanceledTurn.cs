using System.Text.Json;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// Tells the <see cref="CancelOrchestrator"/> which code to run. It travels in place of the instance's parent, because the SDK passes
/// that on unread, and no converter or codec of the application changes it.
/// </summary>
/// <param name="Workflow">The name of the instance's workflow.</param>
/// <param name="Place">The place of its code among the registered versions of that name.</param>
/// <param name="ParentName">The real parent's workflow; null if there is none.</param>
/// <param name="ParentId">The real parent's ID.</param>
/// <param name="EarlierSteps">Null unless an earlier release has begun the cancel.</param>
internal sealed record CanceledTurn(string Workflow, int Place, string? ParentName, string? ParentId, List<string>? EarlierSteps)
{
    public static CanceledTurn Of(TaskOrchestrationContext sdk) => JsonSerializer.Deserialize<CanceledTurn>(sdk.Parent!.InstanceId)!;

    public P.ParentInstanceInfo AsParent() =>
        new() { Name = CancelOrchestrator.Name, OrchestrationInstance = new() { InstanceId = JsonSerializer.Serialize(this) } };
}

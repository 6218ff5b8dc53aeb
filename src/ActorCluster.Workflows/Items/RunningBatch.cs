using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Items;

/// <summary>A batch of an entity's operations.</summary>
internal sealed class RunningBatch(string token, P.EntityRequest request) : HeldItem(token)
{
    public string EntityId { get; } = request.InstanceId;

    /// <summary>For each operation, its name if it is a signal, and null if it has a caller.</summary>
    public List<string?> Signals { get; } = [.. request.OperationRequests.Select(each => each.EntityOperationSignaled?.Operation)];
}

using Microsoft.DurableTask;
using Microsoft.DurableTask.Client.Entities;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.Workflows.Instances;

/// <summary>The entities of a <see cref="ScopedTaskClient"/>.</summary>
internal sealed class ScopedEntityClient(DurableEntityClient inner) : DurableEntityClient(inner.Name)
{
    public override AsyncPageable<EntityMetadata> GetAllEntitiesAsync(EntityQuery? filter = null) =>
        new ScopedPages<EntityMetadata>(inner.GetAllEntitiesAsync(filter));

    public override AsyncPageable<EntityMetadata<T>> GetAllEntitiesAsync<T>(EntityQuery? filter = null) =>
        new ScopedPages<EntityMetadata<T>>(inner.GetAllEntitiesAsync<T>(filter));

    public override Task SignalEntityAsync(
        EntityInstanceId id, string operationName, object? input = null, SignalEntityOptions? options = null,
        CancellationToken cancellation = default) =>
        inner.SignalEntityAsync(id, operationName, input, options, cancellation);

    public override Task<EntityMetadata?> GetEntityAsync(
        EntityInstanceId id, bool includeState = true, CancellationToken cancellation = default) =>
        inner.GetEntityAsync(id, includeState, cancellation);

    public override Task<EntityMetadata<T>?> GetEntityAsync<T>(
        EntityInstanceId id, bool includeState = true, CancellationToken cancellation = default) =>
        inner.GetEntityAsync<T>(id, includeState, cancellation);

    public override Task<CleanEntityStorageResult> CleanEntityStorageAsync(
        CleanEntityStorageRequest? request = null, bool continueUntilComplete = true, CancellationToken cancellation = default) =>
        inner.CleanEntityStorageAsync(request, continueUntilComplete, cancellation);
}

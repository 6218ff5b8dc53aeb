namespace ActorCluster.Upkeep;

/// <summary>The upkeep that a replica should finish before it sleeps. A part is null in a node that lacks its feature.</summary>
internal sealed class UpkeepBacklog(RepairExecutor? repair, Erasure? erasure, SpaceReclaim? reclaim)
{
    public bool HasScrubbed => repair?.HasScrubbed != false;

    public Task<bool> IsErasingAsync() => erasure?.IsOpenAsync() ?? Task.FromResult(false);

    public Task<bool> IsReclaimDueAsync() => reclaim?.IsDueAsync() ?? Task.FromResult(false);
}

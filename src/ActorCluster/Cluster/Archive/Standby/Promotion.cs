using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>Ends a cluster's histories. A seal takes the slot that the primary needs next, so no upload can pass it.</summary>
internal static class Promotion
{
    /// <summary>A repeat changes nothing. The default space comes first, so that its plan gains no space without a seal.</summary>
    public static async Task SealClusterAsync(IObjectStore store, History cluster, CancellationToken cancellation)
    {
        await SealAsync(new(store, cluster), cancellation);
        foreach (var space in await History.ListAsync(store, cluster.Id, cancellation, id => id != cluster.Id))
        {
            await SealAsync(new(store, space), cancellation);
        }
    }

    public static async Task<LogObject> SealAsync(HistoryStore history, CancellationToken cancellation)
    {
        var end = await history.FindEndAsync(near: null, cancellation);
        while (end.Kind != LogObjectKind.Seal)
        {
            end = await history.AppendAsync(end.Next(LogObjectKind.Seal, end.Last), cancellation);
        }

        return end;
    }
}

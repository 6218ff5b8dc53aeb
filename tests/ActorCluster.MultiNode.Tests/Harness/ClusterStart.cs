namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>Starts one cluster at a time, because a starting node takes a core for seconds.</summary>
internal static class ClusterStart
{
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>A cluster that does not come up is ended: its processes would slow down all later tests.</summary>
    public static async Task<T> InTurnAsync<T>(Func<Task<T>> create, Func<T, Task> serve)
        where T : class, IAsyncDisposable
    {
        T? cluster = null;
        await Turn.WaitAsync();
        try
        {
            cluster = await create();
            await serve(cluster);
            return cluster;
        }
        catch when (cluster is not null)
        {
            await cluster.DisposeAsync();
            throw;
        }
        finally
        {
            Turn.Release();
        }
    }
}

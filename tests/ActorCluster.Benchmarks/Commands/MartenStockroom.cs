using ActorCluster.TemplateShop.Stock;
using JasperFx.Events;
using JasperFx.Events.Projections;
using Marten;
using Marten.Events.Projections;

namespace ActorCluster.Benchmarks.Commands;

/// <summary>Marten with quick appends. Its inline snapshots are its rows, and it loads an aggregate from them.</summary>
internal sealed class MartenStockroom<T>(DocumentStore store) : IStockroom
    where T : class, IStock
{
    public static async Task<IStockroom> StartAsync(string postgres)
    {
        var store = DocumentStore.For(options =>
        {
            options.Connection(postgres);
            options.DisableNpgsqlLogging = true;
            options.Events.StreamIdentity = StreamIdentity.AsString;
            options.Events.AppendMode = EventAppendMode.Quick;
            options.Events.UseIdentityMapForAggregates = true;
            options.Projections.Snapshot<T>(SnapshotLifecycle.Inline);
        });
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        return new MartenStockroom<T>(store);
    }

    /// <summary>A contended stream is locked, so that no command has to be repeated.</summary>
    public async Task MoveAsync(int caller, string key, int events = 1, bool isContended = false)
    {
        await using var session = store.LightweightSession();
        var stream = await (isContended
            ? session.Events.FetchForExclusiveWriting<T>(key)
            : session.Events.FetchForWriting<T>(key));
        stream.AppendMany(Enumerable.Repeat<object>(new Moved(1), events));
        await session.SaveChangesAsync();
    }

    public Task BeginAsync(int caller, string key) => MoveAsync(caller, key);

    public Task WaitForRowsAsync() => Task.CompletedTask;

    public async Task<long> SumAsync()
    {
        await using var session = store.QuerySession();
        return (await QueryableExtensions.ToListAsync(session.Query<T>())).Sum(row => (long)row.Amount);
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();
}

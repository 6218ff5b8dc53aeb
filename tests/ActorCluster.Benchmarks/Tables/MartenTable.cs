using ActorCluster.Benchmarks.Orders;
using JasperFx.Events;
using JasperFx.Events.Projections;
using Marten;

namespace ActorCluster.Benchmarks.Tables;

/// <summary>Marten's quick appends with an inline projection. It starts a stream without loading it.</summary>
internal sealed class MartenTable(DocumentStore store) : IOrderTable
{
    public static async Task<IOrderTable> StartAsync(string postgres)
    {
        var store = DocumentStore.For(options =>
        {
            options.Connection(postgres);
            options.DisableNpgsqlLogging = true;
            options.Events.StreamIdentity = StreamIdentity.AsString;
            options.Events.AppendMode = EventAppendMode.Quick;
            options.Projections.Add(new OrderDocuments(), ProjectionLifecycle.Inline);
        });
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        return new MartenTable(store);
    }

    public async Task PlaceAsync(string id, bool waitsForRow)
    {
        await using var session = store.LightweightSession();
        session.Events.StartStream<OrderDocument>(id, new OrderPlaced("tea", 5));
        await session.SaveChangesAsync();
    }

    public Task CatchUpAsync() => Task.CompletedTask;

    public async Task<long> CountAsync()
    {
        await using var session = store.QuerySession();
        return await QueryableExtensions.LongCountAsync(session.Query<OrderDocument>());
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();
}

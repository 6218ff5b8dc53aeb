using JasperFx.Events;
using JasperFx.Events.Daemon;
using JasperFx.Events.Projections;
using Marten;
using Marten.Events.Aggregation;
using Npgsql;

namespace ActorCluster.Benchmarks.ReadModels;

/// <summary>
/// Marten's async daemon in this process. It gets the same batch size and asynchronous commits, a cache, and quick polling.
/// </summary>
internal sealed class MartenProjection(DocumentStore store, IProjectionDaemon daemon) : IProjectionSystem
{
    public static async Task<IProjectionSystem> StartAsync(string postgres)
    {
        var store = DocumentStore.For(options =>
        {
            options.Connection(
                new NpgsqlConnectionStringBuilder(postgres) { Pooling = true, Options = "-c synchronous_commit=off" }.ToString());
            options.Events.StreamIdentity = StreamIdentity.AsString;
            options.Events.AppendMode = EventAppendMode.Quick;
            options.Projections.FastPollingTime = options.Projections.SlowPollingTime = TimeSpan.FromMilliseconds(10);
            options.Projections.Add(
                new Accounts { Options = { BatchSize = 5000, CacheLimitPerTenant = 100_000 } }, ProjectionLifecycle.Async);
        });
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        return new MartenProjection(store, await store.BuildProjectionDaemonAsync());
    }

    public async Task AppendAsync(IEnumerable<Deposit> deposits)
    {
        await using var session = store.LightweightSession();
        foreach (var deposit in deposits)
        {
            session.Events.Append(deposit.Account, deposit);
        }

        await session.SaveChangesAsync();
    }

    public Task PauseAsync() => daemon.StopAllAsync();

    public Task ResumeAsync() => daemon.StartAllAsync();

    public Task RebuildAsync() => daemon.RebuildProjectionAsync<Account>(TimeSpan.FromMinutes(30), CancellationToken.None);

    public async Task<long> CountAsync(string account)
    {
        await using var session = store.QuerySession();
        return (await session.LoadAsync<Account>(account))?.Count ?? 0;
    }

    public async Task<long> TotalAsync()
    {
        await using var session = store.QuerySession();
        return await session.Query<Account>().SumAsync(account => account.Total);
    }

    public async ValueTask DisposeAsync()
    {
        await daemon.StopAllAsync();
        daemon.Dispose();
        await store.DisposeAsync();
    }
}

public sealed record Account(string Id, long Count, long Total, string Note);

public sealed partial class Accounts : SingleStreamProjection<Account, string>
{
    public override Account? Evolve(Account? snapshot, string id, IEvent e) => e.Data is Deposit deposit
        ? new Account(id, (snapshot?.Count ?? 0) + 1, (snapshot?.Total ?? 0) + deposit.Amount, deposit.Note)
        : snapshot;
}

using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Warns at a host's start of a context whose database is not supported.</summary>
internal sealed class ProviderWarning(Database database, ILogger log) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (await database.UseAsync(db => Task.FromResult(Providers.IsSupported(db) ? null : db.Database.ProviderName)) is { } provider)
        {
            log.LogWarning(
                "{Context} uses {Provider}, which ActorCluster does not support: only SQLite and PostgreSQL are tested",
                database.Name, provider);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

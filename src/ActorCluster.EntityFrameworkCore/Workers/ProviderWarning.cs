using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Warns at a host's start of a context whose database is not supported.</summary>
internal sealed class ProviderWarning(Database database, ILogger log) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => database.InspectAsync((db, _) =>
    {
        if (!Providers.IsSupported(db))
        {
            log.LogWarning(
                "{Context} uses {Provider}, which ActorCluster does not support: only SQLite and PostgreSQL are tested",
                database.Name, db.Database.ProviderName);
        }
    });

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

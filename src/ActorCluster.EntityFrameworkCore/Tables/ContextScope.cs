using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>A context for this package's own work, with the scope that it comes from.</summary>
/// <param name="scope">The new scope.</param>
/// <param name="db">Its context.</param>
/// <param name="loan">The right to write a local file; null for any other database.</param>
internal sealed class ContextScope(AsyncServiceScope scope, DbContext db, IDisposable? loan) : IAsyncDisposable
{
    public DbContext Db => db;

    public IServiceProvider Services => scope.ServiceProvider;

    public async ValueTask DisposeAsync()
    {
        await using (scope.ConfigureAwait(false))
        {
            loan?.Dispose();
        }
    }
}

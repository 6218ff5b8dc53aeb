using System.Transactions;
using ActorCluster.Client.Consumers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Looks for unsaved changes and open transactions in a scope's context. Asking for the context would construct one for each handler that
/// has none, so a scope notes when it makes the context's options. Where the options are shared, as in a pool, it always asks. Thread-safe.
/// </summary>
/// <param name="hasScopedOptions">Whether each scope makes its own options.</param>
internal sealed class UnsavedChanges<TContext>(bool hasScopedOptions) : IUnsavedWork
    where TContext : DbContext
{
    /// <summary>A context that configures itself never takes the registered options.</summary>
    private volatile bool _areUsesNoted;

    public static void AddTo(IServiceCollection services)
    {
        services.AddScoped<Use>();
        services.AddSingleton(_ => new UnsavedChanges<TContext>(
            services.LastOrDefault(each => each.ServiceType == typeof(DbContextOptions<TContext>))?.Lifetime == ServiceLifetime.Scoped));
        services.AddSingleton<IUnsavedWork>(host => host.GetRequiredService<UnsavedChanges<TContext>>());
        services.ConfigureDbContext<TContext>((scope, _) => scope.GetRequiredService<UnsavedChanges<TContext>>().NoteUse(scope));
    }

    public string? FindIn(IServiceProvider scope)
    {
        if (_areUsesNoted && !scope.GetRequiredService<Use>().HasBegun)
        {
            return null;
        }

        var db = scope.GetRequiredService<TContext>();
        try
        {
            if (db.ChangeTracker.HasChanges())
            {
                return $"{typeof(TContext).Name} has unsaved changes or outbox messages. Call SaveChangesAsync or ChangeTracker.Clear";
            }

            var isInTransaction = db.Database.CurrentTransaction is not null || Transaction.Current is not null;
            return isInTransaction ? $"{typeof(TContext).Name} has an open transaction. Commit it" : null;
        }
        catch (ObjectDisposedException)
        {
            // The code has ended the context itself, so nothing can save it later.
            return null;
        }
    }

    private void NoteUse(IServiceProvider scope)
    {
        if (hasScopedOptions)
        {
            scope.GetRequiredService<Use>().HasBegun = true;
            _areUsesNoted = true;
        }
    }

    private sealed class Use
    {
        public bool HasBegun { get; set; }
    }
}

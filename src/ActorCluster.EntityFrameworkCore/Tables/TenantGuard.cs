using System.Data.Common;
using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Refuses queries and saves of the application's <c>PerSpace</c> tables while they have the rows of an earlier tenant of the space's
/// name. Those rows may be the last copy, so only the application deletes them.
/// </summary>
internal sealed class TenantGuard(PresentTenants tenants) : DbCommandInterceptor, ISaveChangesInterceptor
{
    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result)
    {
        CheckCommandAsync(eventData, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default)
    {
        await CheckCommandAsync(eventData, cancellationToken).ConfigureAwait(false);
        return result;
    }

    public override InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result)
    {
        CheckCommandAsync(eventData, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        await CheckCommandAsync(eventData, cancellationToken).ConfigureAwait(false);
        return result;
    }

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        CheckSaveAsync(eventData.Context!, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        await CheckSaveAsync(eventData.Context!, cancellationToken).ConfigureAwait(false);
        return result;
    }

    private Task CheckCommandAsync(CommandEventData command, CancellationToken cancellation)
    {
        if (command.Context is not { } db || SpaceUse.Find(db) is not { IsQueryPending: true, IsChecking: false } use)
        {
            return Task.CompletedTask;
        }

        if (command.CommandSource == CommandSource.ExecuteDelete)
        {
            use.IsQueryPending = false;
            return Task.CompletedTask;
        }

        return CheckAsync(db, use, cancellation);
    }

    private Task CheckSaveAsync(DbContext db, CancellationToken cancellation)
    {
        if (SpaceScope.Current is null || !db.Model.GetEntityTypes().Any(SpaceColumn.IsGuarded))
        {
            return Task.CompletedTask;
        }

        var written = db.ChangeTracker.Entries().Where(entry => entry.State is EntityState.Added or EntityState.Modified);
        var isGuarded = written.Any(entry => SpaceColumn.IsGuarded(entry.Metadata.GetRootType()));
        return isGuarded ? CheckAsync(db, SpaceUse.Of(db), cancellation) : Task.CompletedTask;
    }

    private async Task CheckAsync(DbContext db, SpaceUse use, CancellationToken cancellation)
    {
        // If the database fails here, the query stays pending, so that an execution strategy's retry is checked too.
        var occupied = await FindOccupiedAsync(db, use, cancellation).ConfigureAwait(false);
        use.IsQueryPending = false;
        if (occupied.Count > 0)
        {
            throw new InvalidOperationException(
                $"space '{SpaceScope.Current}' has a new tenant, but an earlier tenant's rows remain in {string.Join(", ", occupied)}: "
                + "delete them with ExecuteDeleteAsync() in the space's scope, or keep them with AdoptSpaceRowsAsync()");
        }
    }

    private async Task<List<string>> FindOccupiedAsync(DbContext db, SpaceUse use, CancellationToken cancellation)
    {
        var scope = SpaceScope.Active;
        if (scope?.Space is not { } space || (ReferenceEquals(use.Passed.Scope, scope) && use.Passed.Context == db.ContextId))
        {
            return [];
        }

        use.IsChecking = true;
        try
        {
            var tenant = await tenants.FindAsync(space, cancellation).ConfigureAwait(false);
            var occupied = await new TenantRows(db, space, tenant).TryClaimAsync(cancellation).ConfigureAwait(false);
            var mayRollBack = tenant != 0 && db.Database.CurrentTransaction is not null;
            if (occupied.Count == 0 && !mayRollBack)
            {
                use.Passed = (scope, db.ContextId);
            }

            return occupied;
        }
        finally
        {
            use.IsChecking = false;
        }
    }
}

using System.Data.Common;
using System.Runtime.CompilerServices;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Refuses a projection's reset that leaves rows behind a query filter, because the rebuild would add them a second time. Only the reset's
/// own statements show which tables belong to the projection.
/// </summary>
internal sealed class ResetGuard : DbCommandInterceptor
{
    private static readonly ConditionalWeakTable<DbContext, HashSet<IEntityType>> s_cleared = [];

    public static ResetGuard Instance { get; } = new();

    /// <exception cref="InvalidOperationException">A table that the reset has read or deleted from still has hidden rows.</exception>
    public static async Task RunAsync(DbContext db, Func<CancellationToken, Task> reset, CancellationToken cancellation)
    {
        HashSet<IEntityType> cleared = [];
        s_cleared.AddOrUpdate(db, cleared);
        try
        {
            await reset(cancellation).ConfigureAwait(false);
        }
        finally
        {
            s_cleared.Remove(db);
        }

        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        var check = new Func<DbContext, IEntityType, CancellationToken, Task>(RefuseHiddenRowsAsync<object>).Method;
        foreach (var entity in cleared.Where(MayHideOwnRows))
        {
            var typed = check.GetGenericMethodDefinition().MakeGenericMethod(entity.ClrType);
            await ((Task)typed.Invoke(null, [db, entity, cancellation])!).ConfigureAwait(false);
        }
    }

    public override InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result)
    {
        Note(command, eventData);
        return result;
    }

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(NonQueryExecuting(command, eventData, result));

    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result)
    {
        Note(command, eventData);
        return result;
    }

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default) => new(ReaderExecuting(command, eventData, result));

    /// <summary>A query counts too, because <c>RemoveRange</c> deletes only what it has returned.</summary>
    private static void Note(DbCommand command, CommandEventData eventData)
    {
        if (eventData is { CommandSource: CommandSource.ExecuteDelete or CommandSource.LinqQuery, Context: { } db }
            && s_cleared.TryGetValue(db, out var cleared) && SpaceUse.Find(db)?.IsChecking != true)
        {
            cleared.UnionWith(SharedTableGuard.TargetsOf(command, db).Select(entity => entity.GetRootType()));
        }
    }

    /// <summary>In a table that spaces share, the hidden rows may be those of other tenants.</summary>
    private static bool MayHideOwnRows(IEntityType entity) => entity[SharedTableGuard.Annotation] is not true
        && entity.GetDeclaredQueryFilters().Any(filter => filter.Key != SpaceColumn.FilterName);

    private static async Task RefuseHiddenRowsAsync<T>(DbContext db, IEntityType entity, CancellationToken cancellation)
        where T : class
    {
        IQueryable<T> visible = entity.HasSharedClrType ? db.Set<T>(entity.Name) : db.Set<T>();
        var isPerSpace = SpaceColumn.NameIn(entity) is not null;
        var names = entity.GetDeclaredQueryFilters().Select(filter => filter.Key!).Where(name => name != SpaceColumn.FilterName).ToArray();
        var all = isPerSpace ? visible.IgnoreQueryFilters(names) : visible.IgnoreQueryFilters();
        var left = await all.LongCountAsync(cancellation).ConfigureAwait(false);
        if (left > 0 && left > await visible.LongCountAsync(cancellation).ConfigureAwait(false))
        {
            var argument = isPerSpace ? $"[\"{string.Join("\", \"", names)}\"]" : "";
            throw new InvalidOperationException(
                $"ResetAsync has left rows of {entity.DisplayName()} that a query filter hides, so a rebuild would count their events "
                + $"twice: add IgnoreQueryFilters({argument}) to its query");
        }
    }
}

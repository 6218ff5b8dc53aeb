using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Keeps a projection of several spaces out of the tables in which their rows would mix, unless the application has declared that.
/// A rebuild for one tenant would also delete the others' rows there.
/// </summary>
internal sealed class SharedTableGuard : DbCommandInterceptor, ISaveChangesInterceptor
{
    public const string Annotation = "ActorCluster:SharedBySpaces";

    public static SharedTableGuard Instance { get; } = new();

    /// <summary>Guards a context until it is disposed of, or returns to its pool.</summary>
    public static DbContext Watch(DbContext db)
    {
        SpaceUse.Of(db).Projecting = db.ContextId;
        return db;
    }

    public override InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result)
    {
        if (eventData is { CommandSource: CommandSource.ExecuteDelete or CommandSource.ExecuteUpdate, Context: { } db } && IsWatched(db))
        {
            Check(TargetsOf(command, db));
        }

        return result;
    }

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(NonQueryExecuting(command, eventData, result));

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is { } db && IsWatched(db))
        {
            Check(db.ChangeTracker.Entries().Where(entry => entry.State != EntityState.Unchanged).Select(entry => entry.Metadata));
        }

        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    private static bool IsWatched(DbContext db) => SpaceUse.Find(db)?.Projecting == db.ContextId;

    /// <summary>EF Core does not tell an interceptor which table a statement changes. It is the first that its text names.</summary>
    public static IEnumerable<IEntityType> TargetsOf(DbCommand command, DbContext db)
    {
        var sql = db.GetService<ISqlGenerationHelper>();
        var named =
            from table in db.Model.GetRelationalModel().Tables
            let name = Regex.Escape(sql.DelimitIdentifier(table.Name, table.Schema))
            let match = Regex.Match(command.CommandText, $@"\b(FROM|UPDATE) {name}(\s|$)")
            where match.Success
            orderby match.Index
            select table;
        return named.Take(1).SelectMany(table => table.EntityTypeMappings).Select(mapping => mapping.TypeBase).OfType<IEntityType>();
    }

    private static void Check(IEnumerable<IEntityType> written)
    {
        if (written.FirstOrDefault(entity => !IsDeclared(entity)) is { } mixed)
        {
            var name = mixed.GetRootType().DisplayName();
            throw new InvalidOperationException(
                $"a projection of several spaces writes to {name}, whose rows the tenants would share: "
                + $"write model.Entity<{name}>().PerSpace(), or SharedBySpaces() if that is intended");
        }
    }

    /// <summary>An owned entity and a join table follow the entities that their rows belong to.</summary>
    private static bool IsDeclared(IEntityType entity)
    {
        var root = entity.GetRootType();
        if (SpaceColumn.NameIn(root) is not null || root[Annotation] is true || root.ClrType.Assembly == typeof(SharedTableGuard).Assembly)
        {
            return true;
        }

        var owners = root.GetForeignKeys().Where(key => key.IsOwnership || key.GetReferencingSkipNavigations().Any());
        return owners.Any(key => IsDeclared(key.PrincipalEntityType));
    }
}

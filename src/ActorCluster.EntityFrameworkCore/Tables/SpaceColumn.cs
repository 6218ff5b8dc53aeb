using ActorCluster.Client;
using ActorCluster.Client.Values;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.ValueGeneration;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>The column that gives each row of an application's table to a space.</summary>
internal static class SpaceColumn
{
    public const string FilterName = "PerSpace";

    private const string Annotation = "ActorCluster:SpaceColumn";
    private const string GuardAnnotation = "ActorCluster:GuardsTenant";

    /// <summary>Null if all spaces share the table's rows.</summary>
    public static string? NameIn(IReadOnlyEntityType entity) => (string?)entity[Annotation];

    /// <summary>Whether the <see cref="TenantGuard"/> covers the table. An aggregate's table clears itself instead.</summary>
    public static bool IsGuarded(IReadOnlyEntityType entity) => entity[GuardAnnotation] is true;

    public static void AddTo<T>(EntityTypeBuilder<T> entity, string column, bool isGuarded)
        where T : class
    {
        entity.HasAnnotation(Annotation, column).HasAnnotation(GuardAnnotation, isGuarded);

        // As a concurrency token, the column is a condition of each update and delete, also of an entity that no query has returned.
        entity.Property<string>(column).IsRequired().IsConcurrencyToken().HasValueGenerator((_, _) => new CurrentSpace());

        // EF Core caches the values in a filter, except those that depend on a context. It replaces this null with the querying one.
        DbContext? context = null;
        entity.HasQueryFilter(FilterName, row => EF.Property<string>(row, column) == SpaceOfQuery(context, isGuarded));

        var key = entity.Metadata.FindPrimaryKey()?.Properties;
        if (key is not null && key.All(part => part.ValueGenerated == ValueGenerated.Never && part.Name != column))
        {
            entity.HasKey([column, .. key.Select(part => part.Name)]);
        }
        else
        {
            entity.HasIndex(column);
        }
    }

    private static string SpaceOfQuery(DbContext? context, bool isGuarded)
    {
        var space = SpaceFor(context);
        if (isGuarded && context is not null)
        {
            SpaceUse.Of(context).IsQueryPending = true;
        }

        return space;
    }

    public static string SpaceFor(DbContext? context) =>
        SpaceScope.Current ?? throw new MissingScopeException($"a PerSpace table of {context?.GetType().Name}");

    private sealed class CurrentSpace : ValueGenerator<string>
    {
        public override bool GeneratesTemporaryValues => false;

        public override string Next(EntityEntry entry) => SpaceFor(entry.Context);
    }
}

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
    private const string Annotation = "ActorCluster:SpaceColumn";
    private const string FilterName = "PerSpace";

    /// <summary>Null if all spaces share the table's rows.</summary>
    public static string? NameIn(IReadOnlyEntityType entity) => (string?)entity[Annotation];

    public static void AddTo<T>(EntityTypeBuilder<T> entity, string column)
        where T : class
    {
        entity.HasAnnotation(Annotation, column);

        // As a concurrency token, the column is a condition of each update and delete, also of an entity that no query has returned.
        entity.Property<string>(column).IsRequired().IsConcurrencyToken().HasValueGenerator((_, _) => new CurrentSpace());

        // EF Core caches the values in a filter, except those that depend on a context. It replaces this null with the querying one.
        DbContext? context = null;
        entity.HasQueryFilter(FilterName, row => EF.Property<string>(row, column) == SpaceFor(context));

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

    private static string SpaceFor(DbContext? context) =>
        SpaceScope.Current ?? throw new MissingScopeException($"a PerSpace table of {context?.GetType().Name}");

    private sealed class CurrentSpace : ValueGenerator<string>
    {
        public override bool GeneratesTemporaryValues => false;

        public override string Next(EntityEntry entry) => SpaceFor(entry.Context);
    }
}

using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Declares aggregates' tables in a model, and finds them again. Applications' migrations hold these names.</summary>
internal static class AggregateModel
{
    /// <summary>The stream's key.</summary>
    public const string Key = "SourceKey";

    /// <summary>The cluster names an erased key only by its hash.</summary>
    public const string KeyHash = "SourceKeyHash";

    /// <summary>The stream's version in the row.</summary>
    public const string Version = "SourceVersion";

    /// <summary>The row includes the topic's events up to this offset; 0 if it must be loaded again, -1 if it is parked.</summary>
    public const string Offset = "SourceOffset";

    public const string CodeVersionAnnotation = "ActorCluster:CodeVersion";

    private const string TopicAnnotation = "ActorCluster:Topic";

    public static void Configure<T>(EntityTypeBuilder<T> entity, string? topic)
        where T : class
    {
        var name = typeof(T).Name;
        var declared = AggregateType<T>.Instance.Topic;
        if (topic is null && declared is null)
        {
            throw new InvalidOperationException($"the table of {name} has no topic: declare its events with [Topic], or pass the topic");
        }

        if (Array.Find([Key, KeyHash, Version, Offset], column => typeof(T).GetMember(column).Length > 0) is { } taken)
        {
            throw new InvalidOperationException($"the table of {name} needs the column {taken} for itself: rename {name}.{taken}");
        }

        entity.HasAnnotation(TopicAnnotation, topic ?? declared);
        entity.Property<string>(Key);
        entity.HasKey(Key);
        TableConventions.Require(entity.Metadata);
        ComplexMembers.Prepare(entity.Metadata);
        entity.Property<string>(KeyHash).IsRequired().HasMaxLength(16);
        entity.Property<long>(Version);
        entity.Property<long>(Offset);
        foreach (var column in IndexedIn(entity.Metadata))
        {
            entity.HasIndex(column.Name);
        }
    }

    public static bool IsAggregate(IReadOnlyEntityType entity) => entity[TopicAnnotation] is not null;

    /// <summary>The table that has an entity, a subclass, a complex type or an owned type; null if that is no aggregate's.</summary>
    public static IReadOnlyEntityType? TableOf(IReadOnlyTypeBase type)
    {
        var root = type.ContainingEntityType.GetRootType();
        return IsAggregate(root) ? root : root.FindOwnership() is { } ownership ? TableOf(ownership.PrincipalEntityType) : null;
    }

    /// <summary>An entity, its subclasses, and all complex types inside them.</summary>
    public static IEnumerable<IReadOnlyTypeBase> PartsOf(IReadOnlyTypeBase root) => root.GetDerivedTypesInclusive()
        .SelectMany(type => type.GetDeclaredComplexProperties().SelectMany(nested => PartsOf(nested.ComplexType)).Prepend(type));

    /// <summary>Puts the space first in an aggregate's indexes. SQLite would otherwise scan all rows of a tenant.</summary>
    public static void IndexBySpace(EntityTypeBuilder entity, string spaceColumn)
    {
        if (!IsAggregate(entity.Metadata))
        {
            return;
        }

        foreach (var column in IndexedIn(entity.Metadata))
        {
            // HasIndex finds the index.
            entity.Metadata.RemoveIndex(entity.HasIndex(column.Name).Metadata);
            entity.HasIndex(spaceColumn, column.Name);
        }
    }

    /// <exception cref="InvalidOperationException">The model has no such table, or some that cannot be kept.</exception>
    public static List<ProjectionDefinition> DefinitionsIn(DbContext db, SpacePattern? spaces, ValueSerializer values, bool isRequired)
    {
        var entities = db.Model.GetEntityTypes().Where(IsAggregate).ToList();
        var mistakes = entities.SelectMany(entity => MistakesOf(entity, spaces)).ToList();
        mistakes.AddRange(entities.SelectMany(entity => PassedOverBy(entity.ClrType)));
        mistakes.AddRange(entities.SelectMany(entity => UnreadableMembersOf(entity, values)));
        if (entities.Count == 0 && isRequired)
        {
            mistakes.Add($"{db.GetType().Name} has no aggregate's table: call model.AggregateTable<YourAggregate>() in OnModelCreating");
        }

        if (mistakes.Count > 0)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, mistakes));
        }

        return entities.ConvertAll(entity =>
        {
            var table = typeof(AggregateTable<>).MakeGenericType(entity.ClrType);
            var build = new TableBuild(entity, (string)entity[TopicAnnotation]!);
            var deletion = RowDeletion.ConditionOf(db, entity);
            return new ProjectionDefinition(
                entity.ClrType, $"table:{entity.GetSchemaQualifiedTableName()}", (string)entity[TopicAnnotation]!, spaces,
                site => (ProjectionTable)Activator.CreateInstance(table, site, build, deletion)!)
            {
                ShownName = entity.GetSchemaQualifiedTableName() ?? entity.ClrType.Name,
                Declaration = DeclarationOf(entity.ClrType),
            };
        });
    }

    private static DeclaredTopic? DeclarationOf(Type aggregate) =>
        (DeclaredTopic?)new Func<DeclaredTopic?>(DeclarationOf<object>).Method.GetGenericMethodDefinition()
            .MakeGenericMethod(aggregate).Invoke(null, null);

    private static DeclaredTopic? DeclarationOf<T>()
        where T : class => AggregateType<T>.Unchecked.Declaration;

    private static IEnumerable<string> PassedOverBy(Type aggregate) =>
        (IEnumerable<string>)new Func<IEnumerable<string>>(PassedOverBy<object>).Method.GetGenericMethodDefinition()
            .MakeGenericMethod(aggregate).Invoke(null, null)!;

    private static IEnumerable<string> PassedOverBy<T>()
        where T : class => AggregateType<T>.Instance.DescribePassedOver();

    /// <summary>The first stream that sets such a member would be parked.</summary>
    private static IEnumerable<string> UnreadableMembersOf(IEntityType entity, ValueSerializer values) =>
        from column in PartsOf(entity).SelectMany(type => type.GetDeclaredProperties()).Where(ColumnConverters.IsJsonText)
        let loss = UnreadableParts.Find(column.ClrType, values)
        where loss is not null
        let member = $"{column.DeclaringType.ClrType.Name}.{column.Name}"
        select $"the table of {entity.ClrType.Name} cannot hold {member}{loss.Path}, because {loss.Reason}. "
            + $"If queries do not need {member}, give it [NotMapped]";

    private static IEnumerable<string> CascadesOf(IEntityType entity) =>
        from key in entity.GetDerivedTypesInclusive().SelectMany(type => type.GetDeclaredForeignKeys())
        where key.DeleteBehavior is DeleteBehavior.Cascade or DeleteBehavior.SetNull && !key.IsBaseLinking()
        select $"deleting a {key.PrincipalEntityType.ClrType.Name} would delete or change rows of {entity.ClrType.Name}, which must "
            + "follow their events: give the foreign key OnDelete(DeleteBehavior.Restrict)";

    private static List<IMutableProperty> IndexedIn(IMutableEntityType entity) =>
        [.. entity.GetProperties().Where(column => column.Name is KeyHash or Offset or "Id")];

    private static IEnumerable<string> MistakesOf(IEntityType entity, SpacePattern? spaces)
    {
        var name = entity.ClrType.Name;
        var isPerSpace = SpaceColumn.NameIn(entity) is not null;
        if (spaces is { OnlyName: null } && !isPerSpace)
        {
            yield return $"the spaces '{spaces}' would share the rows of {name}: write model.AggregateTable<{name}>().PerSpace()";
        }

        if (spaces is null && isPerSpace)
        {
            yield return $"the table of {name} is PerSpace: name the spaces in AddAggregateTables";
        }

        if (RowDeletion.MistakeOf(entity) is { } mistake)
        {
            yield return mistake;
        }

        foreach (var cascade in CascadesOf(entity))
        {
            yield return cascade;
        }

        foreach (var reference in entity.GetReferencingForeignKeys().Where(key => !key.IsOwnership))
        {
            yield return $"{reference.DeclaringEntityType.ClrType.Name} has a foreign key to {name}, whose rows are deleted and inserted "
                + "with each change: remove the relationship, and join in your queries";
        }
    }
}

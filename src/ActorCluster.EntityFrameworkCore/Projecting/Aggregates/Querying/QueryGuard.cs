using System.Linq.Expressions;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>Refuses LINQ that would change an aggregate's rows, or give a wrong result. EF Core calls it once for each query.</summary>
internal sealed class QueryGuard : IQueryExpressionInterceptor
{
    /// <summary>EF Core builds its services anew for each instance of this kind of interceptor.</summary>
    private static readonly QueryGuard s_instance = new();

    public static void AddTo(DbContextOptionsBuilder options)
    {
        // EF Core refuses this kind of interceptor after UseInternalServiceProvider.
        if (options.Options.FindExtension<CoreOptionsExtension>()?.InternalServiceProvider is null)
        {
            options.AddInterceptors(s_instance);
        }
    }

    public Expression QueryCompilationStarting(Expression queryExpression, QueryExpressionEventData eventData)
    {
        var db = eventData.Context!;
        if (queryExpression is MethodCallExpression call && IsBulkWrite(call) && !RowWrites.IsAllowed(db))
        {
            RefuseWrite(db, call);
        }

        JsonTextUses.Refuse(db.Model, queryExpression);
        var query = BackingLists.Reveal(db.Model, queryExpression);
        var nodes = ExpressionNodes.Of(query);
        var types = db.Model.GetEntityTypes().Where(AggregateModel.IsAggregate).SelectMany(AggregateModel.PartsOf)
            .ToLookup(type => type.ClrType);
        OwnOperators.Refuse(types, nodes);
        ProviderFaults.Refuse(types, nodes, db.Database.ProviderName == Providers.Postgres);
        if (nodes.Exists(node => types[node.Type].Any(TimeColumns.AreIn)))
        {
            query = new TimeUses(db.Model).Visit(query);
        }

        return new PlainEquality(db.Model).Visit(query);
    }

    private static bool IsBulkWrite(MethodCallExpression call) => call.Method.DeclaringType == typeof(EntityFrameworkQueryableExtensions)
        && call.Method.Name is nameof(EntityFrameworkQueryableExtensions.ExecuteDelete)
            or nameof(EntityFrameworkQueryableExtensions.ExecuteUpdate);

    private static void RefuseWrite(DbContext db, MethodCallExpression call)
    {
        var isDelete = call.Method.Name == nameof(EntityFrameworkQueryableExtensions.ExecuteDelete);
        var targets = isDelete ? call.Method.GetGenericArguments() : TargetsIn(call.Arguments[^1]);
        foreach (var entity in targets.Select(type => db.Model.FindEntityType(type)).OfType<IEntityType>())
        {
            var root = entity.GetRootType();
            if (AggregateModel.IsAggregate(root) && !(isDelete && SelectsWholeSpaces(call.Arguments[0], SpaceColumn.NameIn(root))))
            {
                throw RowWrites.RefusalOf(entity);
            }
        }
    }

    /// <summary>The types whose members an update sets. Its setters are pairs of a member and a value.</summary>
    private static IEnumerable<Type> TargetsIn(Expression setters) =>
        from pair in ExpressionNodes.Of(setters).OfType<NewExpression>()
        where pair.Arguments is [LambdaExpression or UnaryExpression { NodeType: ExpressionType.Quote }, _]
        from part in ExpressionNodes.Of(pair.Arguments[0])
        select part.Type;

    /// <summary>A deleted tenant's rows stay until the application deletes them, in that space's scope or by the space's column.</summary>
    private static bool SelectsWholeSpaces(Expression source, string? spaceColumn) => spaceColumn is not null && source switch
    {
        MethodCallExpression { Method.Name: nameof(Queryable.Where), Arguments: [var rows, var filter] } =>
            ExpressionNodes.Of(filter).Select(ExpressionNodes.MemberOf).All(member => member is null || member.Value.Name == spaceColumn)
            && SelectsWholeSpaces(rows, spaceColumn),
        MethodCallExpression option =>
            option.Method.DeclaringType == typeof(EntityFrameworkQueryableExtensions)
            && SelectsWholeSpaces(option.Arguments[0], spaceColumn),
        _ => true,
    };
}

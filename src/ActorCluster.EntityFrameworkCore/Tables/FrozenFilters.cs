using System.Linq.Expressions;
using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Refuses query filters that would show the first tenant's rows to all others. EF Core evaluates each part of a filter that uses neither
/// the row nor the context once, and keeps its value.
/// </summary>
internal static class FrozenFilters
{
    /// <summary>Runs none of the application's code, so the model may be unfinished.</summary>
    public static void RefuseDirectReads(IReadOnlyModel model) =>
        Refuse(model, part => Contains(part, node => node is MemberExpression read && read.Member.DeclaringType == typeof(SpaceScope)));

    /// <summary>Also finds a read in a helper, by evaluating the parts as the first query would.</summary>
    public static void RefuseAllReads(IModel model)
    {
        RefuseDirectReads(model);
        Refuse(model, part => SpaceScope.IsReadBy(() => Evaluate(part)));
    }

    private static void Refuse(IReadOnlyModel model, Func<Expression, bool> readsScope)
    {
        foreach (var entity in model.GetEntityTypes())
        {
            if (entity.GetDeclaredQueryFilters().SelectMany(filter => FrozenPartsOf(filter.Expression)).Any(readsScope))
            {
                var name = entity.ClrType.Name;
                throw new InvalidOperationException(
                    $"the query filter of {name} uses SpaceScope.Current. EF Core reads that only for the first query, so all tenants "
                    + $"would see the first one's rows. Replace the filter with model.Entity<{name}>().PerSpace(\"YourTenantColumn\")");
            }
        }
    }

    private static IEnumerable<Expression> FrozenPartsOf(Expression? filter) =>
        Outermost(filter, part => !Contains(part, node => node is ParameterExpression || node.Type.IsAssignableTo(typeof(DbContext))))
            .Where(part => part is not ConstantExpression);

    private static void Evaluate(Expression part)
    {
        try
        {
            Expression.Lambda<Action>(part).Compile()();
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Only the read counts. A helper may throw outside a request, and the stub of a database function always does.
        }
    }

    private static bool Contains(Expression tree, Func<Expression, bool> matches) => Outermost(tree, matches).Count > 0;

    private static List<Expression> Outermost(Expression? tree, Func<Expression, bool> matches)
    {
        var finder = new Finder(matches);
        finder.Visit(tree);
        return finder.Found;
    }

    private sealed class Finder(Func<Expression, bool> matches) : ExpressionVisitor
    {
        public List<Expression> Found { get; } = [];

        public override Expression? Visit(Expression? node)
        {
            if (node is null || !matches(node))
            {
                return base.Visit(node);
            }

            Found.Add(node);
            return node;
        }
    }
}

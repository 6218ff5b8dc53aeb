using System.Linq.Expressions;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore.Metadata;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying.ExpressionNodes;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>Refuses the calls that a provider of EF Core is known to translate wrongly.</summary>
internal static class ProviderFaults
{
    /// <param name="types">The entities and complex types of aggregates' tables.</param>
    /// <param name="nodes">All nodes of the query.</param>
    /// <param name="isPostgres">Other databases write a <c>Guid</c> in upper case.</param>
    /// <exception cref="InvalidOperationException">The query has such a call.</exception>
    public static void Refuse(ILookup<Type, IReadOnlyTypeBase> types, List<Expression> nodes, bool isPostgres)
    {
        foreach (var call in nodes.OfType<MethodCallExpression>())
        {
            var mayFindNoItem = call.Method.DeclaringType == typeof(Enumerable)
                && call.Method.Name.EndsWith("OrDefault", StringComparison.Ordinal)
                && types[call.Type].Any(type => type is IReadOnlyComplexType { ComplexProperty.IsCollection: true });
            if (mayFindNoItem && !nodes.Exists(node => MemberOf(node)?.Owner == call))
            {
                throw new InvalidOperationException(
                    $"{call.Method.Name} would give a blank {call.Type.Name} instead of null: "
                    + "select the list or one member of the item, or use Any");
            }

            if (!isPostgres && call is { Method.Name: nameof(ToString), Arguments: [], Object: { } value }
                && StoredFields.Plain(value.Type) == typeof(Guid)
                && Of(value).Exists(node => MemberOf(node) is var (owner, _) && types.Contains(owner.Type)))
            {
                throw new InvalidOperationException(
                    "this database writes a Guid in upper case: compare the Guid itself, or call ToString after AsEnumerable()");
            }
        }
    }
}

using System.CodeDom.Compiler;
using System.Linq.Expressions;
using System.Reflection;
using ActorCluster.Client.Aggregates.Ids;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore.Metadata;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying.ExpressionNodes;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Refuses a query that relies on hand-written code of a type with one member, such as an <c>Email</c> whose <c>Equals</c> ignores case.
/// The database has only the member's value, and EF Core would translate the operation as if it were built in.
/// </summary>
/// <param name="ids">The types with one member that the query reads from a table.</param>
internal sealed class OwnOperators(Dictionary<Type, WrappedId> ids)
{
    private static readonly string[] s_equality = ["Equals", "op_Equality", "op_Inequality"];
    private static readonly string[] s_order = ["CompareTo"];

    /// <param name="types">The entities and complex types of aggregates' tables.</param>
    /// <param name="nodes">All nodes of the query.</param>
    /// <exception cref="InvalidOperationException">The database would not run the type's code.</exception>
    public static void Refuse(ILookup<Type, IReadOnlyTypeBase> types, List<Expression> nodes)
    {
        var ids = nodes.Select(MemberOf)
            .SelectMany(read => read is var (owner, name) ? types[owner.Type].Select(type => IdOf(type.FindMember(name))) : [])
            .OfType<WrappedId>().DistinctBy(id => id.Type).ToDictionary(id => id.Type);
        if (ids.Count > 0)
        {
            nodes.ForEach(new OwnOperators(ids).Check);
        }
    }

    private static WrappedId? IdOf(IReadOnlyPropertyBase? member) => member switch
    {
        IReadOnlyProperty column => IdColumns.StoredIn(column),
        IReadOnlyComplexProperty nested => WrappedId.Of(nested.ComplexType.ClrType),
        _ => null,
    };

    private static bool IsNull(Expression node) => WithoutCasts(node) is ConstantExpression { Value: null };

    /// <summary>Source generators of typed IDs mark the type or its methods.</summary>
    private static bool IsHandWritten(MethodInfo method) => method.DeclaringType is { } type && !TypeFields.IsOfFramework(type)
        && !TypeFields.IsGenerated(method) && !method.IsDefined(typeof(GeneratedCodeAttribute))
        && !type.IsDefined(typeof(GeneratedCodeAttribute));

    /// <summary>Includes the explicit implementations of interfaces, whose names begin with the interface's.</summary>
    private static IEnumerable<MethodInfo> MethodsOf(Type type) => type.GetMethods().Concat(type.GetMethods(TypeFields.Declared));

    private static InvalidOperationException RefusalOf(WrappedId id, MethodInfo method) => new(
        $"the query relies on {id.Type.Name}'s own {method.Name}, which the database cannot run: "
        + $"use its member in the query, as in .{id.Value.Name}");

    private void Check(Expression node)
    {
        switch (node)
        {
            case BinaryExpression { NodeType: ExpressionType.Equal or ExpressionType.NotEqual } test:
                if (!IsNull(test.Left) && !IsNull(test.Right))
                {
                    CheckOperands([test.Left, test.Right], s_equality);
                }

                break;
            case BinaryExpression { Method: { } method } operation:
                CheckOperator(method, operation.Left);
                CheckOperator(method, operation.Right);
                break;
            case UnaryExpression { Method: { } method } operation:
                CheckOperator(method, operation.Operand);
                break;
            case MethodCallExpression call:
                CheckCall(call);
                break;
        }
    }

    private void CheckCall(MethodCallExpression call)
    {
        var isLinq = call.Method.DeclaringType == typeof(Queryable) || call.Method.DeclaringType == typeof(Enumerable);
        var generic = isLinq ? call.Method.GetGenericArguments() : [];
        switch (call.Method.Name, generic)
        {
            case ("Equals" or "Contains", _):
                CheckOperands(call.Arguments.Append(call.Object), s_equality);
                break;
            case ("Compare" or "CompareTo", _):
                CheckOperands(call.Arguments.Append(call.Object), s_order);
                break;
            case ("Distinct" or "Union" or "Intersect" or "Except" or "SequenceEqual", [var item]):
                CheckKey(item, s_equality);
                break;
            case ("GroupBy" or "DistinctBy", [_, var key, ..]):
                CheckKey(key, s_equality);
                break;
            case ("Join" or "GroupJoin" or "LeftJoin" or "RightJoin", [_, _, var key, ..]):
                CheckKey(key, s_equality);
                break;
            case ("Order" or "OrderDescending" or "OrderBy" or "OrderByDescending" or "ThenBy" or "ThenByDescending"
                or "Min" or "Max" or "MinBy" or "MaxBy", [.., var key]):
                CheckKey(key, s_order);
                break;
        }
    }

    private void CheckOperator(MethodInfo method, Expression operand)
    {
        if (Find(WithoutCasts(operand).Type) is { } id && IsHandWritten(method))
        {
            throw RefusalOf(id, method);
        }
    }

    private void CheckOperands(IEnumerable<Expression?> operands, string[] methods)
    {
        foreach (var operand in operands.OfType<Expression>())
        {
            CheckKey(WithoutCasts(operand).Type, methods);
        }
    }

    /// <summary>A key may be an anonymous object, which compares its parts.</summary>
    private void CheckKey(Type key, string[] methods)
    {
        var parts = TypeFields.IsGenerated(key) ? key.GenericTypeArguments : [key];
        foreach (var id in parts.Select(Find).OfType<WrappedId>())
        {
            if (MethodsOf(id.Type).FirstOrDefault(each => methods.Contains(each.Name.Split('.')[^1]) && IsHandWritten(each)) is { } own)
            {
                throw RefusalOf(id, own);
            }
        }
    }

    private WrappedId? Find(Type type) => ids.GetValueOrDefault(StoredFields.Plain(type));
}

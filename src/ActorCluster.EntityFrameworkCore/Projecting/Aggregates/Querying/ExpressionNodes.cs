using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>Takes a LINQ query apart.</summary>
internal sealed class ExpressionNodes : ExpressionVisitor
{
    private readonly List<Expression> _found = [];

    /// <summary>All nodes of a tree, including its root.</summary>
    public static List<Expression> Of(Expression tree)
    {
        var nodes = new ExpressionNodes();
        nodes.Visit(tree);
        return nodes._found;
    }

    /// <summary>The member that a node reads, as <c>row.Name</c> or with <see cref="EF.Property"/>; null for any other node.</summary>
    public static (Expression Owner, string Name)? MemberOf(Expression node) => node switch
    {
        MemberExpression { Expression: { } owner } read => (WithoutCasts(owner), read.Member.Name),
        MethodCallExpression { Method.Name: nameof(EF.Property), Arguments: [var owner, ConstantExpression { Value: string name }] } =>
            (WithoutCasts(owner), name),
        _ => null,
    };

    /// <summary>Keeps the conversions that a type defines, because they change the value.</summary>
    public static Expression WithoutCasts(Expression node) =>
        node is UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.TypeAs or ExpressionType.Quote, Method: null } cast
            ? WithoutCasts(cast.Operand)
            : node;

    public override Expression? Visit(Expression? node)
    {
        if (node is not null)
        {
            _found.Add(node);
        }

        return base.Visit(node);
    }
}

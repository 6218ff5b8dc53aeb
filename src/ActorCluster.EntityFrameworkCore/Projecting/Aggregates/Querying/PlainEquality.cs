using System.Linq.Expressions;
using System.Reflection;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Lets a member that is declared as not null compare with another column by a plain equality. Its column allows null, because the member
/// may wait for a later event. So EF Core would add "or both are null", with which a database can use neither a hash join nor an index.
/// <code>
/// block.Customer == order.Customer   becomes   block.Customer != null &amp;&amp; block.Customer == order.Customer
/// </code>
/// </summary>
internal sealed class PlainEquality(IModel model) : ExpressionVisitor
{
    private readonly NullabilityInfoContext _declarations = new();

    private readonly ILookup<Type, IReadOnlyTypeBase> _types = model.GetEntityTypes().Where(entity => entity.BaseType is null)
        .SelectMany(AggregateModel.PartsOf).ToLookup(type => type.ClrType);

    protected override Expression VisitBinary(BinaryExpression node)
    {
        if (node.NodeType != ExpressionType.Equal
            || ColumnOf(node.Left) is not { IsNullable: true } left || ColumnOf(node.Right) is not { IsNullable: true } right)
        {
            return base.VisitBinary(node);
        }

        if (IsDeclaredNotNull(left))
        {
            return WithValueIn(node.Left, node);
        }

        return IsDeclaredNotNull(right) ? WithValueIn(node.Right, node) : node;
    }

    private static BinaryExpression WithValueIn(Expression member, BinaryExpression equality) =>
        Expression.AndAlso(Expression.NotEqual(member, Expression.Constant(null, member.Type)), equality);

    private IReadOnlyProperty? ColumnOf(Expression node) => node is MemberExpression { Expression: { } owner } read
        ? _types[owner.Type].Select(type => type.FindProperty(read.Member.Name)).FirstOrDefault(column => column is not null)
        : null;

    private bool IsDeclaredNotNull(IReadOnlyProperty column) =>
        AggregateModel.TableOf(column.DeclaringType) is not null && column is { ClrType.IsValueType: false, PropertyInfo: { } property }
        && _declarations.Create(property).ReadState == NullabilityState.NotNull;
}

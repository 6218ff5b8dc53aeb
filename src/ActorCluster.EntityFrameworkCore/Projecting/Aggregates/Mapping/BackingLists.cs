using System.Linq.Expressions;
using System.Reflection;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Lets a query use <c>IReadOnlyList&lt;Line&gt; Lines => _lines</c>. EF Core knows that list only by its field.</summary>
internal sealed class BackingLists(List<(PropertyInfo Shown, FieldInfo List)> lists) : ExpressionVisitor
{
    public static Expression Reveal(IModel model, Expression query)
    {
        var lists =
            from type in model.GetEntityTypes().Where(AggregateModel.HasComplexTypes).SelectMany(AggregateModel.PartsOf)
            from member in type.GetDeclaredMembers()
            where member is { PropertyInfo: null, FieldInfo: not null }
            where member is IReadOnlyComplexProperty { IsCollection: true } or IReadOnlyProperty { IsPrimitiveCollection: true }
            let shown = StoredFields.PropertyOf(member.FieldInfo!)
            where shown?.PropertyType.IsAssignableFrom(member.ClrType) == true
            select (shown!, member.FieldInfo!);
        return lists.ToList() is [_, ..] found ? new BackingLists(found).Visit(query) : query;
    }

    protected override Expression VisitMember(MemberExpression node) =>
        lists.Find(each => each.Shown.HasSameMetadataDefinitionAs(node.Member)).List is { } list
            ? Expression.Field(Visit(node.Expression), list)
            : base.VisitMember(node);
}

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
            from type in model.GetEntityTypes().Where(AggregateModel.IsAggregate).SelectMany(AggregateModel.PartsOf)
            from member in type.GetDeclaredMembers()
            let shown = PropertyOf(member)
            where shown is not null
            select (shown!, member.FieldInfo!);
        return lists.ToList() is [_, ..] found ? new BackingLists(found).Visit(query) : query;
    }

    /// <summary>The property that stands for a list's field in queries; null for any other member.</summary>
    public static PropertyInfo? PropertyOf(IReadOnlyPropertyBase member)
    {
        var isList = member is IReadOnlyComplexProperty { IsCollection: true } or IReadOnlyProperty { IsPrimitiveCollection: true };
        var shown = isList && member is { PropertyInfo: null, FieldInfo: { } field } ? StoredFields.PropertyOf(field) : null;
        return shown?.PropertyType.IsAssignableFrom(member.ClrType) == true ? shown : null;
    }

    protected override Expression VisitMember(MemberExpression node) =>
        lists.Find(each => each.Shown.HasSameMetadataDefinitionAs(node.Member)).List is { } list
            ? Expression.Field(Visit(node.Expression), list)
            : base.VisitMember(node);
}

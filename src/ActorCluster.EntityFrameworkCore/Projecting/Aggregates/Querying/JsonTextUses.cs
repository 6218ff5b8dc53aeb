using System.Linq.Expressions;
using System.Reflection;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore.Metadata;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying.ExpressionNodes;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Finds the places where the database would compare or order a column of JSON text. It compares characters, so 9 would come after 100,
/// and 20 would differ from 20.00. A query may select such a column, and compare it with null.
/// </summary>
/// <param name="types">The model's entities and complex types.</param>
/// <param name="columns">The query's columns of JSON text by their types. A value that a <c>Select</c> passes on has only its type.</param>
internal sealed class JsonTextUses(ILookup<Type, IReadOnlyTypeBase> types, Dictionary<Type, IReadOnlyProperty> columns) : ExpressionVisitor
{
    private Use _use = Use.Select;

    private enum Use
    {
        Select,
        Compute,
    }

    /// <exception cref="InvalidOperationException">The query would compare or order JSON text.</exception>
    public static void Refuse(IModel model, Expression query)
    {
        var types = model.GetEntityTypes().Where(entity => entity.BaseType is null).SelectMany(AggregateModel.PartsOf)
            .ToLookup(type => type.ClrType);
        var columns = Of(query).Select(MemberOf)
            .Select(member => member is var (owner, name) ? FindText(types[owner.Type], name) : null).OfType<IReadOnlyProperty>()
            .DistinctBy(column => Plain(column.ClrType)).ToDictionary(column => Plain(column.ClrType));
        if (columns.Count > 0)
        {
            new JsonTextUses(types, columns).Visit(query);
        }
    }

    public override Expression? Visit(Expression? node)
    {
        if (node is null || IsNullTest(node))
        {
            return node;
        }

        Check(node, _use);
        return base.Visit(node);
    }

    /// <summary>The declaration of a parameter is no use of it.</summary>
    protected override Expression VisitLambda<T>(Expression<T> node)
    {
        Visit(node.Body);
        return node;
    }

    protected override Expression VisitBinary(BinaryExpression node)
    {
        var use = node.NodeType == ExpressionType.Coalesce ? Use.Select : Use.Compute;
        Check(node.Left, use);
        Check(node.Right, use);
        return base.VisitBinary(node);
    }

    /// <summary>EF Core translates an operator that the type defines, such as a conversion to decimal, as if it were built in.</summary>
    protected override Expression VisitUnary(UnaryExpression node)
    {
        Check(node.Operand, node.Method is null ? Use.Select : Use.Compute);
        return base.VisitUnary(node);
    }

    protected override Expression VisitMethodCall(MethodCallExpression node)
    {
        if (node.Method.DeclaringType == typeof(Queryable) || node.Method.DeclaringType == typeof(Enumerable))
        {
            VisitOperator(node);
            return node;
        }

        IEnumerable<Expression?> operands = node.Method.Name switch
        {
            "Equals" or "Compare" or "CompareTo" => node.Arguments.Append(node.Object),
            "Contains" => node.Arguments.TakeLast(1),
            _ => [],
        };
        operands.OfType<Expression>().ToList().ForEach(operand => Check(operand, Use.Compute));
        return base.VisitMethodCall(node);
    }

    private static bool IsNull(Expression node) => WithoutCasts(node) is ConstantExpression { Value: null };

    private static Type Plain(Type type) => StoredFields.Plain(type);

    private static IReadOnlyProperty? FindText(IEnumerable<IReadOnlyTypeBase> owners, string name) =>
        owners.Select(owner => owner.FindProperty(name)).OfType<IReadOnlyProperty>().FirstOrDefault(ColumnConverters.IsJsonText);

    private static void Check(IReadOnlyProperty? column, Use use)
    {
        if (column is null || use == Use.Select)
        {
            return;
        }

        var fix = StoredFields.IsScalar(column.ClrType)
            ? "make it a member of the aggregate itself"
            : "make it a class, a struct, or a List of classes";
        fix = ConversionOf(column) is { } line ? $"add {line} to OnModelCreating" : fix;
        throw new InvalidOperationException(
            $"{column.DeclaringType.ClrType.Name}.{column.Name} is stored as JSON text, which the database cannot compare or order: "
            + $"{fix}, map the member yourself, or filter after AsEnumerable()");
    }

    /// <summary>The line that maps a type with a public value and a static factory, such as an ID of Vogen; null for any other.</summary>
    private static string? ConversionOf(IReadOnlyProperty column)
    {
        var type = Plain(column.ClrType);
        var value = Array.Find(type.GetProperties(), each => each.Name == "Value");
        var factory = Array.Find(type.GetMethods(BindingFlags.Public | BindingFlags.Static), method => method.ReturnType == type
            && !method.IsSpecialName && method.GetParameters() is [var only] && only.ParameterType == value?.PropertyType);
        if (factory is null || column.DeclaringType is not IReadOnlyEntityType entity || !StoredFields.IsScalar(value!.PropertyType))
        {
            return null;
        }

        var read = type == column.ClrType ? "id.Value" : "id!.Value.Value";
        return $"model.Entity<{entity.ClrType.Name}>().Property(row => row.{column.Name})"
            + $".HasConversion(id => {read}, value => {type.Name}.{factory.Name}(value));";
    }

    private void Check(Expression operand, Use use) => Check(ColumnOf(operand), use);

    private void VisitOperator(MethodCallExpression call)
    {
        var name = call.Method.Name;
        var isOrdering = name is "Min" or "Max" or "MinBy" or "MaxBy" or "Sum" or "Average"
            || name.StartsWith("Order", StringComparison.Ordinal) || name.StartsWith("ThenBy", StringComparison.Ordinal);
        var takesWholeItems = (isOrdering && call.Arguments.Count == 1)
            || name is "Distinct" or "Union" or "Intersect" or "Except" or "Contains";
        if (takesWholeItems && call.Method.IsGenericMethod)
        {
            CheckItems(call.Method.GetGenericArguments()[0]);
        }

        var outer = _use;
        foreach (var (parameter, argument) in call.Method.GetParameters().Zip(call.Arguments))
        {
            var selects = name is "Select" or "SelectMany" || parameter.Name is "resultSelector" or "elementSelector";
            _use = WithoutCasts(argument) is LambdaExpression && !selects ? Use.Compute : outer;
            Visit(argument);
        }

        _use = outer;
    }

    /// <summary>The items may be the values themselves, or objects that a <c>Select</c> has made of them.</summary>
    private void CheckItems(Type item)
    {
        var parts = types.Contains(item) ? [] : item.GetProperties().Select(property => property.PropertyType);
        foreach (var type in parts.Prepend(item))
        {
            Check(columns.GetValueOrDefault(Plain(type)), Use.Compute);
        }
    }

    private bool IsNullTest(Expression node) => node switch
    {
        BinaryExpression { NodeType: ExpressionType.Equal or ExpressionType.NotEqual } test =>
            (IsNull(test.Left) && ColumnOf(test.Right) is not null) || (IsNull(test.Right) && ColumnOf(test.Left) is not null),
        MemberExpression { Member.Name: nameof(Nullable<>.HasValue), Expression: { } owner } =>
            Nullable.GetUnderlyingType(owner.Type) is not null && ColumnOf(owner) is not null,
        _ => false,
    };

    /// <summary>The column of JSON text from which a value comes; null for any other value.</summary>
    private IReadOnlyProperty? ColumnOf(Expression operand)
    {
        var node = WithoutCasts(operand);
        if (MemberOf(node) is var (owner, name) && types.Contains(owner.Type))
        {
            return FindText(types[owner.Type], name);
        }

        // The caller's variables are extensions.
        return node.NodeType is ExpressionType.Constant or ExpressionType.Extension ? null : columns.GetValueOrDefault(Plain(node.Type));
    }
}

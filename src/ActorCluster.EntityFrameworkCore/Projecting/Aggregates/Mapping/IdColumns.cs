using System.Linq.Expressions;
using System.Reflection;
using ActorCluster.Client.Aggregates.Ids;
using ActorCluster.Client.Topics.Declarations;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Query.SqlExpressions;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Stores a typed ID as its value, and translates <c>order.Id.Value</c> to that column.</summary>
internal sealed class IdColumns(ISqlExpressionFactory sql, IRelationalTypeMappingSource types) : IMemberTranslatorPlugin, IMemberTranslator
{
    /// <summary>Tells these converters from the application's, also in a compiled model, which keeps only their expressions.</summary>
    private const string ParameterName = "aggregateTableId";

    public IEnumerable<IMemberTranslator> Translators => [this];

    /// <summary>A subclass would lose its further members.</summary>
    public static bool Include(Type type) =>
        WrappedId.Of(type) is not null && (type.IsSealed || !EventClasses.TypesOf(type.Assembly).Any(each => each.IsSubclassOf(type)));

    /// <summary>The typed ID that a column, or each item of a list column, stores as its value; otherwise null.</summary>
    public static WrappedId? StoredIn(IReadOnlyProperty column) =>
        (column.GetElementType()?.GetValueConverter() ?? column.GetValueConverter())?.ConvertToProviderExpression.Parameters
            is [{ Name: ParameterName } id]
            ? WrappedId.Of(id.Type)
            : null;

    /// <summary>Such a struct holds null while it is unset, but EF Core makes the column of a converted struct NOT NULL.</summary>
    public static bool IsStructAroundString(Type type) =>
        type.IsValueType && StoredFields.Plain(type) == type && WrappedId.Of(type)?.Value.PropertyType == typeof(string);

    /// <returns>Null if the type is no typed ID.</returns>
    public static ValueConverter? ConverterOf(Type type)
    {
        if (!Include(type) || WrappedId.Of(type) is not { Value: var property })
        {
            return null;
        }

        var id = Expression.Parameter(StoredFields.Plain(type), ParameterName);
        var value = Expression.Parameter(property.PropertyType, "value");
        var unwrap = Expression.Lambda(Expression.MakeMemberAccess(id, property), id);
        var wrap = Expression.Lambda(Expression.Call(typeof(IdColumn), nameof(IdColumn.Read), [id.Type, value.Type], value), value);
        var converter = typeof(ValueConverter<,>).MakeGenericType(id.Type, value.Type);

        // EF Core has two constructors that would take a null as their third argument.
        var constructor = converter.GetConstructor([unwrap.GetType(), wrap.GetType(), typeof(ConverterMappingHints)])!;
        return (ValueConverter)constructor.Invoke([unwrap, wrap, null]);
    }

    public SqlExpression? Translate(
        SqlExpression? instance, MemberInfo member, Type returnType, IDiagnosticsLogger<DbLoggerCategory.Query> logger) =>
        instance?.TypeMapping?.Converter?.ConvertToProviderExpression.Body
            is MemberExpression { Expression: ParameterExpression { Name: ParameterName } } stored && stored.Member.Name == member.Name
            ? sql.Convert(instance, returnType, types.FindMapping(returnType))
            : null;
}

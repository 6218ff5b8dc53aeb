using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping.StoredFields;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Maps the fields that the application has left, at any depth.</summary>
internal static class ComplexMembers
{
    /// <summary>The part that cannot wait for the end of <c>OnModelCreating</c>: the table has an index on its ID.</summary>
    public static void Prepare(IMutableEntityType table)
    {
        IgnoreUnsettled(table);
        if (Of(table.ClrType).Find(field => PropertyOf(field)?.Name == "Id" && IsColumn(field.FieldType)) is { } id)
        {
            Add(table, id);
        }
    }

    public static void AddTo(IMutableTypeBase owner)
    {
        IgnoreUnsettled(owner);
        Of(owner.ClrType).ForEach(field => Add(owner, field));
        foreach (var nested in owner.GetDeclaredComplexProperties().ToList())
        {
            if (nested.IsCollection && !nested.ComplexType.IsMappedToJson())
            {
                nested.ComplexType.SetContainerColumnName(nested.Name);
            }

            AddTo(nested.ComplexType);
        }
    }

    /// <summary>EF Core's conventions would take objects for entities, a set for a list, and a computed property for data.</summary>
    /// <remarks>PostgreSQL's provider would also map a tuple, to a type that no column can have.</remarks>
    private static void IgnoreUnsettled(IMutableTypeBase owner)
    {
        var discovered = (IConventionTypeBase)owner;
        foreach (var property in owner.ClrType.GetProperties().Where(each => !IsSettled(discovered.FindMember(each.Name))))
        {
            discovered.Builder.Ignore(property.Name, fromDataAnnotation: true);
        }

        static bool IsSettled(IConventionPropertyBase? member) => member is not null
            && (member.GetConfigurationSource() != ConfigurationSource.Convention
                || (member is IConventionProperty { FieldInfo: not null } column
                    && (ColumnTypes.IsConverted(column) || !HasItems(column.ClrType))));

        static bool HasItems(Type type) => TypeFields.IsCollection(type) || Plain(type).IsAssignableTo(typeof(ITuple));
    }

    private static void Add(IMutableTypeBase owner, FieldInfo field)
    {
        var property = PropertyOf(field);
        var shownName = property?.Name ?? field.Name;
        MemberInfo member = property?.PropertyType == field.FieldType ? property : field;
        if (IsIgnoredByApplication(owner, shownName) || IsIgnoredByApplication(owner, field.Name))
        {
            return;
        }

        if ((owner.FindMember(shownName) ?? owner.FindMember(field.Name)) is { } mapped)
        {
            TryListColumn(mapped as IMutableProperty);
            return;
        }

        // Only a column shows whether the application's conventions convert the type.
        owner.RemoveIgnored(member.Name);
        var column = owner.AddProperty(member.Name, field.FieldType, member);
        column.FieldInfo = field;
        var isAggregatesId = owner is IMutableEntityType && shownName == "Id";
        var mayBeUnset = IdColumns.IsStructAroundString(field.FieldType) && !isAggregatesId && !IsStructInDocument(owner);
        if (ColumnTypes.IsConverted(column) || (IsColumn(field.FieldType) && !mayBeUnset) || TryListColumn(column))
        {
            return;
        }

        var item = ItemOf(field.FieldType, owner);
        if (IsStructInDocument(owner) || !(mayBeUnset || CanNest(item ?? Plain(field.FieldType), owner)))
        {
            ColumnConverters.StoreAsJsonText(column);
            return;
        }

        owner.RemoveProperty(column);
        var nested = owner.AddComplexProperty(
            member.Name, field.FieldType, member, item ?? Plain(field.FieldType), complexTypeName: null, collection: item is not null);
        nested.FieldInfo = field;
        if (owner is IMutableEntityType && !IsFlatStruct(field.FieldType))
        {
            nested.ComplexType.SetContainerColumnName(shownName);
        }
    }

    private static bool IsIgnoredByApplication(IMutableTypeBase owner, string name) =>
        ((IConventionTypeBase)owner).FindIgnoredConfigurationSource(name) == ConfigurationSource.Explicit;

    private static bool TryListColumn(IMutableProperty? column)
    {
        if (column is null || ColumnTypes.IsConverted(column) || IsColumn(column.ClrType)
            || ElementOf(column.ClrType) is not { } element || !IsColumn(element) || ColumnTypes.NeedsOwnColumn(element))
        {
            return false;
        }

        if (!column.IsPrimitiveCollection)
        {
            ListColumns.Make(column, element);
        }

        return true;
    }

    /// <summary>EF Core cannot read an object that is nested in such a struct.</summary>
    private static bool IsStructInDocument(IMutableTypeBase type) => type.ClrType.IsValueType && type.IsMappedToJson();

    private static bool IsColumn(Type type) => IsScalar(type) || IdColumns.Include(type);

    /// <summary>Columns cannot tell null from an object whose members are all null, so only such a struct gets columns.</summary>
    private static bool IsFlatStruct(Type type) => type.IsValueType && Plain(type) == type && !TypeFields.IsOfFramework(type)
        && Of(type).TrueForAll(field => IsColumn(field.FieldType) || IsFlatStruct(field.FieldType));

    /// <summary>EF Core maps only a mutable list of classes, and none inside an object that has columns.</summary>
    private static Type? ItemOf(Type type, IMutableTypeBase owner) =>
        !type.IsArray && ElementOf(type) is { IsValueType: false } item && type.IsAssignableTo(typeof(IList<>).MakeGenericType(item))
        && (owner is IMutableEntityType || owner.IsMappedToJson())
            ? item
            : null;

    /// <summary>A type with hidden state, subclasses or a converter of its own needs the serializer. So does a recursive one.</summary>
    private static bool CanNest(Type type, IMutableTypeBase owner)
    {
        var isOrdinary = !type.IsAbstract && !TypeFields.IsOfFramework(type) && !TypeFields.IsCollection(type)
            && !type.IsDefined(typeof(JsonConverterAttribute)) && !type.IsDefined(typeof(JsonDerivedTypeAttribute));
        var isRecursive = type == owner.ContainingEntityType.ClrType || (owner as IReadOnlyComplexType)?.IsContainedBy(type) == true;
        return isOrdinary && !isRecursive && Of(type) is [_, ..] fields && fields.Count == TypeFields.All(type).Count()
            && fields.TrueForAll(field => field.IsPublic || PropertyOf(field) is { GetMethod.IsPublic: true });
    }
}

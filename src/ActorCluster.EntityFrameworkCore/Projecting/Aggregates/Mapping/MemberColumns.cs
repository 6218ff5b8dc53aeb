using System.Collections;
using System.Reflection;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping.StoredFields;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Gives each field of an aggregate a column, for <see cref="AggregateMapping.Compatible"/>. EF Core's conventions would leave out private
/// state and properties without a setter, and take nested objects for entities.
/// </summary>
internal static class MemberColumns
{
    public static void AddTo(EntityTypeBuilder entity)
    {
        var type = entity.Metadata.ClrType;
        var fields = StoredFields.Of(type);
        if (!ConstructorsOf(type).Any())
        {
            throw new InvalidOperationException($"EF Core cannot construct a {type.Name}: add a private constructor without parameters");
        }

        foreach (var property in type.GetProperties().Where(each => !IsScalar(each.PropertyType) && !HasConverter(entity, each)))
        {
            entity.Ignore(property.Name);
        }

        var blank = TryConstruct(type);
        fields.ForEach(field => Add(entity, field, initial: blank is null ? null : field.GetValue(blank)));
    }

    private static void Add(EntityTypeBuilder entity, FieldInfo field, object? initial)
    {
        var property = PropertyOf(field);
        var type = field.FieldType;
        var name = property?.PropertyType == type ? property.Name : field.Name;
        var element = ElementOf(type);

        // EF Core passes no nested object to a constructor.
        var mayNest = name == property?.Name && !WouldSurviveRead(property, initial) && ConstructorsOf(entity.Metadata.ClrType)
            .Any(parameters => parameters.All(parameter => !Fills(parameter, field)));
        if (IsScalar(type) || (property is not null && HasConverter(entity, property)))
        {
            Complete(entity.Property(type, name).Metadata);
        }
        else if (element is not null && IsScalar(element) && ColumnConverters.ForTime(element) is null)
        {
            var isShown = property is not null && ElementOf(property.PropertyType) == element;
            Complete(entity.PrimitiveCollection(isShown ? property!.Name : name).HasField(field.Name).Metadata);
        }
        else if (mayNest && IsFlat(type))
        {
            Complete(AddDocument(entity, type, name, isCollection: false));
        }
        else if (mayNest && element is not null && IsFlat(element) && type == typeof(List<>).MakeGenericType(element))
        {
            Complete(AddDocument(entity, type, name, isCollection: true));
        }
        else
        {
            Complete(AddJsonText(entity, type, name));
        }
    }

    /// <summary>The column ranks as an attribute's would, so that the application's <c>ComplexProperty</c> replaces it.</summary>
    private static IMutableProperty AddJsonText(EntityTypeBuilder entity, Type type, string name)
    {
        entity.Metadata.RemoveIgnored(name);
        var replaceable = ((IConventionEntityType)entity.Metadata).Builder.Property(type, name, fromDataAnnotation: true);
        var column = (IMutableProperty?)replaceable?.Metadata ?? entity.Property(type, name).Metadata;
        ColumnConverters.StoreAsJsonText(column);
        return column;
    }

    /// <summary>It ranks as an attribute's would, so that the application's <c>OwnsOne</c> or <c>OwnsMany</c> replaces it.</summary>
    private static IMutableComplexType AddDocument(EntityTypeBuilder entity, Type type, string name, bool isCollection)
    {
        entity.Metadata.RemoveIgnored(name);
        var builder = ((IConventionEntityType)entity.Metadata).Builder;
        var replaceable = isCollection
            ? builder.ComplexCollection(type, name, fromDataAnnotation: true)
            : builder.ComplexProperty(type, name, fromDataAnnotation: true);
        var document = (IMutableComplexProperty?)replaceable?.Metadata
            ?? (isCollection ? entity.ComplexCollection(type, name).Metadata : entity.ComplexProperty(type, name).Metadata);
        document.IsNullable = true;
        document.ComplexType.SetContainerColumnName(name);
        return document.ComplexType;
    }

    /// <summary>EF Core adds a document's items to the constructor's list, and does not assign a null document.</summary>
    private static bool WouldSurviveRead(PropertyInfo property, object? initial) => initial is not (null or ValueType)
        && (initial is ICollection { Count: > 0 } || new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable);

    /// <summary>An object with the members' initial values; null if its constructor refuses default arguments.</summary>
    private static object? TryConstruct(Type type)
    {
        var parameters = ConstructorsOf(type).MinBy(each => each.Length)!;
        var constructor = type.GetConstructor(TypeFields.Declared, Array.ConvertAll(parameters, each => each.ParameterType))!;
        try
        {
            return type.IsAbstract ? null : constructor.Invoke(new object?[parameters.Length]);
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    private static void Complete(IMutableComplexType nested)
    {
        foreach (var property in nested.GetProperties())
        {
            Complete(property);
        }
    }

    private static void Complete(IMutableProperty column)
    {
        // A member that is declared as not null may still wait for a later event.
        column.IsNullable |= !column.ClrType.IsValueType;
        column.SetAfterSaveBehavior(PropertySaveBehavior.Throw);
        if (column.GetValueConverter() is null && ColumnConverters.ForTime(column.ClrType) is { } converter)
        {
            column.SetValueConverter(converter);
        }
    }

    /// <summary>Whether the application's conventions convert the property.</summary>
    private static bool HasConverter(EntityTypeBuilder entity, PropertyInfo property) =>
        entity.Metadata.FindProperty(property.Name)?.GetValueConverter() is not null;

    /// <summary>Whether a class has only public, settable scalars, which EF Core's conventions map completely.</summary>
    private static bool IsFlat(Type type)
    {
        var fields = TypeFields.All(type).ToList();
        return type is { IsClass: true, IsAbstract: false } && fields.Count > 0 && ConstructorsOf(type).Any()
            && fields.All(field => IsScalar(field.FieldType) && PropertyOf(field) is { CanWrite: true, GetMethod.IsPublic: true });
    }

    /// <summary>The parameters of each constructor that takes only the class's own members.</summary>
    private static IEnumerable<ParameterInfo[]> ConstructorsOf(Type type) => type.GetConstructors(TypeFields.Declared)
        .Select(constructor => constructor.GetParameters())
        .Where(parameters => parameters.All(parameter => TypeFields.All(type).Any(field => Fills(parameter, field))));

    private static bool Fills(ParameterInfo parameter, FieldInfo field) =>
        TypeFields.NameOf(field).TrimStart('_').Equals(parameter.Name, StringComparison.OrdinalIgnoreCase);
}

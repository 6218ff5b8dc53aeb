using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Takes the <see cref="Shape"/> of one type from the serializer's metadata.</summary>
internal sealed class Shapes
{
    /// <summary>Classes that all refer to each other have too many paths. The rest of such a type is opaque.</summary>
    private const int MaxClasses = 500;

    private const int MaxDepth = 20;

    private static readonly Shape Opaque = new(Shape.Opaque);

    private readonly ValueSerializer _values;
    private readonly Stack<Type> _outer = [];
    private int _classes;

    private Shapes(ValueSerializer values) => _values = values;

    public static Shape Of(Type type, ValueSerializer values) => new Shapes(values).Of(type);

    /// <summary>The names in the tuples of a member, or in those of a class's base class; null for none.</summary>
    public static string? TupleNamesOf(MemberInfo? declaration) =>
        declaration?.GetCustomAttribute<TupleElementNamesAttribute>() is { } names ? string.Join(", ", names.TransformNames) : null;

    private static bool IsOfLibrary(JsonConverter converter) =>
        converter.GetType().Assembly == typeof(JsonSerializer).Assembly || ValueConverters.Made(converter);

    /// <param name="type">The enum.</param>
    /// <param name="isByName">Whether its names are stored.</param>
    /// <param name="speller">Writes those; null if they are stored as they are declared.</param>
    private static Shape OfEnum(Type type, bool isByName, JsonTypeInfo? speller = null)
    {
        var fields = type.GetFields(BindingFlags.Public | BindingFlags.Static);
        var numbers = fields.GroupBy(field => Convert.ToString(field.GetRawConstantValue(), CultureInfo.InvariantCulture)!, NameOf);
        return new(isByName ? Shape.EnumByName : Shape.Enum)
        {
            Type = type,
            Values = Shape.Sorted(numbers.Select(names => (names.Key, names.Order(StringComparer.Ordinal).ToArray()))),
            Spellings = isByName ? Shape.Sorted(fields.Select(field => (NameOf(field), SpellingOf(field)))) : null,
        };

        static string NameOf(FieldInfo field) => field.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? field.Name;

        string SpellingOf(FieldInfo field) =>
            speller is null ? NameOf(field) : $"{JsonSerializer.SerializeToElement(field.GetValue(null), speller)}";
    }

    private static bool IsSet(Type type) => type.GetInterfaces().Append(type).Any(each => each.IsGenericType
        && each.GetGenericTypeDefinition() is var kind
        && (kind == typeof(ISet<>) || kind == typeof(IReadOnlySet<>) || kind == typeof(IImmutableSet<>)));

    private static bool WritesNames(JsonTypeInfo contract) =>
        Enum.GetValues(contract.Type) is { Length: > 0 } values && JsonSerializer.Serialize(values.GetValue(0), contract)[0] == '"';

    /// <summary>It counts as a member. A value without it is read as the base class, unless that is abstract.</summary>
    private static IEnumerable<(string, Shape)> DiscriminatorOf(JsonTypeInfo contract) =>
        contract.PolymorphismOptions is { } options && options.DerivedTypes.Any(each => each.TypeDiscriminator is not null)
            ? [($".{options.TypeDiscriminatorPropertyName}", new("string") { IsRequired = contract.Type.IsAbstract, Default = "null" })]
            : [];

    private static Shape OfScalar(Type type)
    {
        var takesAnyJson = type == typeof(object) || type.Assembly == typeof(JsonNode).Assembly;
        return takesAnyJson || !TypeFields.IsOfFramework(type) ? Opaque : new(type.Name.ToLowerInvariant());
    }

    private Shape Of(Type type)
    {
        if (_outer.Contains(type))
        {
            return new(Shape.Recursive);
        }

        if (_outer.Count == MaxDepth || ContractOf(type) is not { } contract || !IsOfLibrary(contract.Converter))
        {
            return Opaque;
        }

        if (Nullable.GetUnderlyingType(type) is { } underlying)
        {
            return Of(underlying) with { IsNullable = true };
        }

        if (type.IsEnum)
        {
            return OfEnum(type, WritesNames(contract), contract);
        }

        _outer.Push(type);
        var shape = contract.Kind == JsonTypeInfoKind.Object ? OfClass(contract)
            : ValueConverters.ElementOf(contract) is { } element ? OfCollection(contract, element)
            : OfScalar(type);
        _outer.Pop();
        return shape with { Type = type, IsStruct = type.IsValueType && shape.Parts is not null };
    }

    /// <returns>Null for a type that cannot be stored. Its first value reports that.</returns>
    private JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return type.ContainsGenericParameters ? null : _values.ContractOf(type);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    private Shape OfCollection(JsonTypeInfo contract, Type element)
    {
        var key = contract is { Kind: JsonTypeInfoKind.None, Type.GenericTypeArguments: [var first, _] } ? first : contract.KeyType;
        Dictionary<string, Shape> parts = new() { ["[]"] = Of(element) };
        if (key is not null)
        {
            var shape = Of(key);
            parts["{}"] = shape.Kind == Shape.Enum ? shape with { Kind = Shape.EnumByName } : shape;
        }

        return new(key is null ? Shape.List : Shape.Map) { Parts = parts, KeepsDuplicates = key is null && !IsSet(contract.Type) };
    }

    private Shape OfClass(JsonTypeInfo contract)
    {
        if (++_classes > MaxClasses)
        {
            return Opaque;
        }

        var defaults = new MemberDefaults(contract, _values);
        var members = contract.Properties
            .Where(each => !each.IsExtensionData && TypeFields.IsRead(each) && TypeFields.RoleOf(each).HoldsData)
            .OrderBy(each => each.Name, StringComparer.Ordinal)
            .Select(each => ($".{each.Name}", defaults.AddTo(OfMember(each), each) with
            {
                Member = each,
                IsRequired = each.IsRequired,
                TupleNames = TupleNamesOf(each.AttributeProvider as MemberInfo),
            }));
        var derived = (contract.PolymorphismOptions?.DerivedTypes ?? []).Where(each => each.TypeDiscriminator is not null)
            .Select(each => ($"#{each.TypeDiscriminator}", Of(each.DerivedType)));
        return new(Shape.Object) { Parts = Shape.Sorted(members.Concat(derived).Concat(DiscriminatorOf(contract))) };
    }

    private Shape OfMember(JsonPropertyInfo member)
    {
        if (member.CustomConverter is null)
        {
            return Of(member.PropertyType);
        }

        var type = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        var converter = (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonConverterAttribute>()?.ConverterType;
        if (!type.IsEnum || converter?.Assembly != typeof(JsonSerializer).Assembly)
        {
            return Opaque;
        }

        var isByName = converter.Name.StartsWith(nameof(JsonStringEnumConverter), StringComparison.Ordinal);
        return OfEnum(type, isByName) with { IsNullable = type != member.PropertyType };
    }
}

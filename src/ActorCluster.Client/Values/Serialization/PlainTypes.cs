using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// Recognizes the types whose values need not be read back. Only <see cref="RecordConstructors"/> could change such a value.
/// </summary>
internal static class PlainTypes
{
    private static readonly Type[] s_collections =
    [
        typeof(List<>), typeof(IList<>), typeof(IReadOnlyList<>), typeof(ICollection<>), typeof(IReadOnlyCollection<>),
        typeof(IEnumerable<>), typeof(Dictionary<,>), typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>),
    ];

    /// <param name="contract">The type's contract.</param>
    /// <param name="withComparers">Whether comparers count too, which no type that may hold a set or a dictionary promises.</param>
    public static bool Includes(JsonTypeInfo contract, bool withComparers = false)
    {
        HashSet<Type> seen = [];
        return Includes(contract.Type, contract.Options, seen) && !(withComparers && seen.Any(MayHaveComparer));

        bool MayHaveComparer(Type type) => contract.Options.GetTypeInfo(type).KeyType is not null
            || (type.IsGenericType && type.GetGenericTypeDefinition() is var kind
                && (kind == typeof(ICollection<>) || kind == typeof(IReadOnlyCollection<>) || kind == typeof(IEnumerable<>)));
    }

    private static bool Includes(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!seen.Add(type))
        {
            return true;
        }

        var contract = options.GetTypeInfo(type);
        return contract.Kind switch
        {
            JsonTypeInfoKind.None => type.IsEnum || (TypeFields.IsOfFramework(type) && type != typeof(object) && !type.IsGenericType),
            JsonTypeInfoKind.Object => contract is { PolymorphismOptions: null, OnDeserialized: null }
                && ValueContracts.ConstructionProblem(contract) is null && TypeFields.Hidden(contract).Length == 0
                && contract.Properties.Where(property => TypeFields.RoleOf(property).HoldsData).All(IsPlain),
            _ => (type.IsArray || (type.IsGenericType && s_collections.Contains(type.GetGenericTypeDefinition())))
                && (contract.KeyType is not { } key || (options.DictionaryKeyPolicy is null && Includes(key, options, seen)))
                && Includes(contract.ElementType!, options, seen),
        };

        bool IsPlain(JsonPropertyInfo property) =>
            property is { Get: not null, CustomConverter: null, AttributeProvider: MemberInfo member }
            && TypeFields.IsAutomatic(member) && !TypeFields.IsPopulated(property)
            && (property.AssociatedParameter is not { } parameter || IsOfRecord(parameter, contract.Type))
            && Includes(property.PropertyType, options, seen);
    }

    private static bool IsOfRecord(JsonParameterInfo parameter, Type type) =>
        !parameter.IsMemberInitializer && (TypeFields.IsGenerated(type) || TypeFields.IsRecord(type));
}

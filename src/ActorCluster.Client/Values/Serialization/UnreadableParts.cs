using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// Finds, from declarations alone, a part of a type that JSON can never give back. It calls none of the application's converters, and
/// leaves what depends on a value to <see cref="RoundTrip"/>.
/// </summary>
internal sealed class UnreadableParts
{
    private readonly HashSet<Type> _visited = [];
    private readonly JsonSerializerOptions _options;

    private UnreadableParts(JsonSerializerOptions options) => _options = options;

    /// <returns>The first such part, with a reason that names its fix; null if there is none.</returns>
    public static ValueLoss? Find(Type type, ValueSerializer values)
    {
        JsonTypeInfo contract;
        try
        {
            contract = values.ContractOf(type);
        }
        catch (NotSupportedException invalid)
        {
            return new("", invalid.Message);
        }

        return new UnreadableParts(contract.Options).FindIn(type);
    }

    private static bool IsOfSerializer(JsonConverter converter) => converter.GetType().Assembly == typeof(JsonSerializer).Assembly;

    /// <summary>The serializer cannot create a <c>FrozenSet</c> or a <c>Type</c>, for example, and only an attempt tells that.</summary>
    private static bool IsUnsupported(JsonTypeInfo contract, string sample)
    {
        try
        {
            JsonSerializer.Deserialize(sample, contract);
            return false;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            // The type is supported, but the sample does not fit it.
            return false;
        }
        catch (NotSupportedException)
        {
            return true;
        }
    }

    /// <summary>The reader passes over computed and ignored members, and fills a populated one without creating it.</summary>
    private static bool IsCreatedByReader(JsonPropertyInfo member) => member.CustomConverter is null
        && TypeFields.IsRead(member) && TypeFields.RoleOf(member).HoldsData && !TypeFields.IsPopulated(member);

    private ValueLoss? FindIn(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var contract = _options.GetTypeInfo(type);
        var hasOwnConverter = !IsOfSerializer(contract.Converter) && !ValueConverters.Made(contract.Converter);
        if (hasOwnConverter || !_visited.Add(type))
        {
            return null;
        }

        return contract switch
        {
            { Kind: JsonTypeInfoKind.Union } => FindInUnion(contract),
            { Kind: JsonTypeInfoKind.Object } or { PolymorphismOptions: not null } => FindInObject(contract),
            _ => FindInItems(contract),
        };
    }

    /// <summary>Without a classifier, the reader chooses a case by the kind of its JSON alone, such as an object or an array.</summary>
    private ValueLoss? FindInUnion(JsonTypeInfo contract)
    {
        var kinds = contract.UnionCases.Select(each => _options.GetTypeInfo(each.CaseType).Kind).ToList();
        var objects = kinds.Count(kind => kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary);
        var arrays = kinds.Count(kind => kind is JsonTypeInfoKind.Enumerable);
        if (contract.TypeClassifier is null && (objects > 1 || arrays > 1))
        {
            return new("", $"JSON cannot tell the cases of {contract.Type.Name} apart: give the union a type classifier or a converter");
        }

        return contract.UnionCases.Select(each => FindIn(each.CaseType)).FirstOrDefault(loss => loss is not null);
    }

    private ValueLoss? FindInObject(JsonTypeInfo contract)
    {
        var name = contract.Type.Name;
        var namesSubclass = contract.PolymorphismOptions?.DerivedTypes.Any(subclass => subclass.TypeDiscriminator is not null) == true;
        if (contract.Type.IsAbstract && !namesSubclass && contract is { CreateObject: null, TypeClassifier: null })
        {
            return new("", $"{name} cannot be read: add [JsonDerivedType] with a name for each subclass, or a JSON converter");
        }

        if (ValueContracts.ConstructionProblem(contract) is { } problem)
        {
            // The application cannot put an attribute on a type of the framework.
            return new("", TypeFields.IsOfFramework(contract.Type) ? $"{name} cannot be read: give it a JSON converter" : problem);
        }

        // An abstract type's members are read as those of its subclasses.
        var members = contract.Type.IsAbstract ? [] : contract.Properties.Where(IsCreatedByReader);
        var inMembers = members.Select(member => FindIn(member.PropertyType)?.Under($".{TypeFields.NameOf(member)}"));
        var inSubclasses = (contract.PolymorphismOptions?.DerivedTypes ?? []).Select(subclass => FindIn(subclass.DerivedType));
        return inMembers.Concat(inSubclasses).FirstOrDefault(loss => loss is not null);
    }

    private ValueLoss? FindInItems(JsonTypeInfo contract)
    {
        var empty = contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]";
        if (IsOfSerializer(contract.Converter) && IsUnsupported(contract, empty))
        {
            return new("", $"{contract.Type.Name} cannot be read: choose another type, or give it a JSON converter");
        }

        var isOurDictionary = ValueConverters.Made(contract.Converter) && contract.Type.GenericTypeArguments.Length == 2;
        var key = isOurDictionary ? contract.Type.GenericTypeArguments[0] : contract.KeyType;
        if (key is not null && !CanBeKey(key))
        {
            return new("", $"{key.Name} cannot be a dictionary's key: use its value as the key, or give it a JSON converter that "
                + "overrides ReadAsPropertyName and WriteAsPropertyName");
        }

        return ValueConverters.ElementOf(contract) is { } element ? FindIn(element)?.Under("[]") : null;
    }

    /// <summary>A key is a member's name in JSON. The serializer has that form for its simple types, whatever their converter.</summary>
    private bool CanBeKey(Type key)
    {
        var contract = _options.GetTypeInfo(key);
        if (contract.Kind != JsonTypeInfoKind.None)
        {
            return false;
        }

        if (IsOfSerializer(contract.Converter))
        {
            var dictionary = _options.GetTypeInfo(typeof(Dictionary<,>).MakeGenericType(key, typeof(bool)));
            return !IsUnsupported(dictionary, """{"0":true}""");
        }

        var reader = contract.Converter.GetType().GetMethod(nameof(JsonConverter<>.ReadAsPropertyName))!;
        var readsNames = reader.DeclaringType != reader.GetBaseDefinition().DeclaringType;
        return readsNames || TypeFields.IsOfFramework(key);
    }
}

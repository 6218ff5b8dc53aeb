using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Completes the contracts of System.Text.Json where they would silently drop or change a part of a value.</summary>
internal static class ValueContracts
{
    public static void Complete(JsonTypeInfo contract)
    {
        if (contract is { Kind: JsonTypeInfoKind.Enumerable, OnDeserialized: null } && IsStack(contract.Type))
        {
            contract.OnDeserialized = Reverse;
        }

        if (contract.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(contract.Type) is not null)
        {
            return;
        }

        CompleteFields(contract);
        var hasOwnConstructor = ConstructionProblem(contract) is null;
        ReplaceConstructor(contract);
        var blank = new Lazy<object?>(() => BlankOf(contract), LazyThreadSafetyMode.PublicationOnly);
        foreach (var property in contract.Properties)
        {
            if (!hasOwnConstructor || (property.AssociatedParameter is null && !IsService(property)))
            {
                MemberSetters.Complete(property, contract);
            }

            WriteClearedValue(property, blank);
        }

        ComputedMembers.Guard(contract);
        RefuseSubclasses(contract);
    }

    /// <summary>Why the reader cannot create an instance; null if it can.</summary>
    public static string? ConstructionProblem(JsonTypeInfo contract)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, CreateObject: null, PolymorphismOptions: null }
            || Nullable.GetUnderlyingType(contract.Type) is not null)
        {
            return null;
        }

        if (contract.Type.IsAbstract || contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
        {
            return $"{contract.Type.Name} cannot be read: add {(contract.Type.IsAbstract ? "[JsonDerivedType]" : "[JsonConstructor]")}";
        }

        var unbound = constructor.GetParameters().FirstOrDefault(parameter =>
            !contract.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position));
        return unbound is null ? null : $"{contract.Type.Name} cannot be read: no member matches the constructor's '{unbound.Name}'";
    }

    /// <summary>A get-only member that only the constructor can fill, such as <c>IPolicy Policy { get; } = new Strict()</c>.</summary>
    private static bool IsService(JsonPropertyInfo property) =>
        property is { AttributeProvider: PropertyInfo { CanWrite: false } or FieldInfo { IsInitOnly: true }, CustomConverter: null }
        && property.PropertyType is { IsAbstract: true } type && !TypeFields.IsCollection(type) && type != typeof(JsonNode)
        && !type.IsDefined(typeof(JsonAttribute)) && !property.Options.Converters.Any(converter => converter.CanConvert(type));

    /// <summary>Adds the public fields that the resolver has left out, and removes those that hold code instead of data.</summary>
    private static void CompleteFields(JsonTypeInfo contract)
    {
        foreach (var field in contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            var name = field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
                ?? contract.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name;
            var present = contract.Properties.FirstOrDefault(each =>
                each.Name.Equals(name, StringComparison.OrdinalIgnoreCase) || TypeFields.NameOf(each) == field.Name);
            var isCode = field.FieldType.IsAssignableTo(typeof(Delegate)) || field.FieldType.Namespace == "System.Threading";
            if (isCode && present is { AttributeProvider: FieldInfo })
            {
                contract.Properties.Remove(present);
            }
            else if (!isCode && present is null && !contract.Options.IncludeFields && !TypeFields.IsIgnored(field))
            {
                var added = contract.CreateJsonPropertyInfo(field.FieldType, name);
                added.Get = field.GetValue;
                added.AttributeProvider = field;
                contract.Properties.Add(added);
            }
        }
    }

    /// <summary>Without a usable public constructor, a private one serves. None is needed if members cover all fields.</summary>
    private static void ReplaceConstructor(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (type.IsAbstract || TypeFields.IsOfFramework(type) || ConstructionProblem(contract) is null)
        {
            return;
        }

        var stored = contract.Properties.Where(property => property.Get is not null)
            .Select(property => property.AttributeProvider).OfType<MemberInfo>().Select(TypeFields.StorageOf);
        if (type.GetConstructor(TypeFields.Declared, Type.EmptyTypes) is { } constructor)
        {
            contract.CreateObject = () => constructor.Invoke(null);
        }
        else if (!TypeFields.All(type).Except(stored).Any())
        {
            contract.CreateObject = () => RuntimeHelpers.GetUninitializedObject(type);
        }
    }

    /// <summary>A null or a zero that the options leave out would come back as the value of the member's initializer.</summary>
    private static void WriteClearedValue(JsonPropertyInfo property, Lazy<object?> blank)
    {
        var condition = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            ?? (property.ShouldSerialize is null ? property.Options.DefaultIgnoreCondition : JsonIgnoreCondition.Never);
        if (condition is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull
            && property is { Get: { } get, IsExtensionData: false } && TypeFields.IsRead(property)
            && property.PropertyType != typeof(JsonElement))
        {
            var omitted = condition == JsonIgnoreCondition.WhenWritingNull ? null : TypeFields.DefaultOf(property.PropertyType);
            property.ShouldSerialize = (_, value) =>
                !Equals(value, omitted) || property.IsRequired || blank.Value is not { } initial || !Equals(get(initial), omitted);
        }
    }

    /// <summary>The instance that JSON without members gives; null if the type refuses that.</summary>
    public static object? BlankOf(JsonTypeInfo contract)
    {
        try
        {
            return contract.CreateObject?.Invoke() ?? JsonSerializer.Deserialize("{}"u8, contract);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Constructors reject missing arguments with any exception. All members are written then.
            return null;
        }
    }

    private static void RefuseSubclasses(JsonTypeInfo contract)
    {
        var declared = contract.Type;
        if (declared.IsSealed
            || contract.PolymorphismOptions is { UnknownDerivedTypeHandling: not JsonUnknownDerivedTypeHandling.FailSerialization })
        {
            return;
        }

        ConcurrentDictionary<Type, FieldInfo[]> added = new();
        contract.OnSerializing += value =>
        {
            if (value.GetType() != declared
                && SubclassProblem(value, added.GetOrAdd(value.GetType(), FieldsAddedBy, contract), contract) is { } problem)
            {
                throw new JsonException(problem);
            }
        };
    }

    private static FieldInfo[] FieldsAddedBy(Type actual, JsonTypeInfo declared) =>
    [
        .. TypeFields.Data(actual)
            .Where(field => !TypeFields.IsOpen(field) && !field.DeclaringType!.IsAssignableFrom(declared.Type))
            .ExceptBy(declared.Properties.Select(TypeFields.NameOf), BareNameOf, StringComparer.OrdinalIgnoreCase),
    ];

    private static string BareNameOf(FieldInfo field) => TypeFields.NameOf(field).TrimStart('_');

    /// <summary>A proxy stands for its base class. An abstract type that shows all data loses nothing, and reading it fails.</summary>
    private static string? SubclassProblem(object value, FieldInfo[] added, JsonTypeInfo declared)
    {
        var actual = value.GetType();
        var lost = added.Where(field => !IsIgnored(field)).Select(BareNameOf).ToList();
        var members = lost.Count == 0 ? "" : $", without {string.Join(", ", lost)}";
        return actual.Assembly.IsDynamic || (declared.Type.IsAbstract && lost.Count == 0)
            ? null
            : $"a {actual.Name} would be kept only as a {declared.Type.Name}{members}; add [JsonDerivedType]";

        bool IsIgnored(FieldInfo field) => TypeFields.IgnoredGettersBeside(field).Any()
            && (GetterResults.IsUnset(field, value) || GetterResults.IsShownByIgnored(field, value, field.GetValue(value)));
    }

    private static bool IsStack(Type? type) => type is not null
        && ((type.IsGenericType ? type.GetGenericTypeDefinition() : type) is var kind
            && (kind == typeof(Stack) || kind == typeof(Stack<>) || kind == typeof(ConcurrentStack<>) || IsStack(type.BaseType)));

    /// <summary>A stack is written from the top, and read by pushing.</summary>
    private static void Reverse(object stack)
    {
        var items = ((IEnumerable)stack).Cast<object?>().ToList();
        var push = stack.GetType().GetMethod(nameof(Stack.Push))!;
        stack.GetType().GetMethod(nameof(Stack.Clear))!.Invoke(stack, null);
        items.ForEach(item => push.Invoke(stack, [item]));
    }
}

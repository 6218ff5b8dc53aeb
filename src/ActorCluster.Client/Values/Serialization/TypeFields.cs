using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <param name="HoldsData">False for a member that is computed or ignored.</param>
/// <param name="Behind">The field behind a hand-written getter that has no setter.</param>
internal sealed record MemberRole(bool HoldsData, FieldInfo? Behind = null);

/// <summary>Relates the fields in which a type keeps its data to the members that JSON shows.</summary>
internal static class TypeFields
{
#pragma warning disable RS0030 // The application's own classes keep data and Apply methods in private members.
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
#pragma warning restore RS0030

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_data = new();
    private static readonly ConditionalWeakTable<JsonTypeInfo, FieldInfo[]> s_hidden = [];
    private static readonly ConditionalWeakTable<JsonPropertyInfo, MemberRole> s_roles = [];

    /// <summary>All fields, including those of base classes.</summary>
    public static IEnumerable<FieldInfo> All(Type? type) => type is null ? [] : type.GetFields(Declared).Concat(All(type.BaseType));

    /// <summary>The fields that may be part of the value: no locks, delegates or ignored members. See <see cref="IsOpen"/>.</summary>
    public static FieldInfo[] Data(Type type) => s_data.GetOrAdd(type, static type => [.. All(type).Where(IsData)]);

    /// <summary>The data fields that no member of the JSON is known to fill. The contract must have all its setters.</summary>
    public static FieldInfo[] Hidden(JsonTypeInfo contract) => s_hidden.GetValue(contract, static contract =>
    [
        .. Data(contract.Type).Where(field => !IsLeftOut(field, contract) && !contract.Properties.Any(property =>
            IsRead(property) && property.AttributeProvider is MemberInfo member && Backs(field, member))),
    ]);

    /// <summary>The contract must have all its setters.</summary>
    public static MemberRole RoleOf(JsonPropertyInfo property) => s_roles.GetValue(property, static each => each.AttributeProvider switch
    {
        MemberInfo member when IsIgnored(member) => new(HoldsData: false),
        MemberInfo member when IsAutomatic(member) => new(HoldsData: true),
        PropertyInfo { CanWrite: false } member => new(IsRead(each), StorageOf(member)),
        _ => new(IsRead(each)),
    });

    public static bool IsRead(JsonPropertyInfo property) =>
        (property.Set is not null && !ComputedMembers.MayShowHiddenData(property))
        || property.AssociatedParameter is not null || IsPopulated(property);

    public static bool IsPopulated(JsonPropertyInfo property) =>
        property is { Get: not null, PropertyType: { IsValueType: false, IsArray: false } } && property.PropertyType != typeof(string)
        && (property.ObjectCreationHandling ?? property.DeclaringType.GetCustomAttribute<JsonObjectCreationHandlingAttribute>()?.Handling
            ?? property.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate;

    /// <summary>The field behind a member: the compiler's, or one such as <c>_lines</c> for <c>Lines</c>; null if there is none.</summary>
    public static FieldInfo? StorageOf(MemberInfo member) => member as FieldInfo
        ?? member.DeclaringType!.GetFields(Declared).Where(field => Backs(field, member))
            .Where(field => !IsOfAutoProperty(field) || NameOf(field) == member.Name)
            .OrderByDescending(IsOfAutoProperty).ThenBy(IsGenerated).FirstOrDefault();

    public static bool IsAutomatic(MemberInfo member) => member is FieldInfo || IsGenerated(member.DeclaringType!)
        || (member is PropertyInfo property && new[] { property.GetMethod, property.SetMethod }.OfType<MethodInfo>().All(IsGenerated));

    public static bool IsGenerated(MemberInfo member) => member.IsDefined(typeof(CompilerGeneratedAttribute));

    public static bool IsOfFramework(Type type) => $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    public static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    public static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting or JsonIgnoreCondition.WhenReading;

    /// <summary>The name in the source code: <c>Total</c> for <c>&lt;Total&gt;k__BackingField</c>.</summary>
    public static string NameOf(FieldInfo field) => field.Name[0] == '<' ? field.Name[1..field.Name.IndexOf('>')] : field.Name;

    public static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    public static object? DefaultOf(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null ? RuntimeHelpers.GetUninitializedObject(type) : null;

    /// <summary>Whether a field has a member's name, as <c>_lines</c> and <c>m_lines</c> have for <c>Lines</c>.</summary>
    public static bool Backs(FieldInfo field, MemberInfo member) => field.Name == member.Name
        || (NameOf(field) is ['m', '_', .. var rest] ? rest : NameOf(field).TrimStart('_'))
            .Equals(member.Name, StringComparison.OrdinalIgnoreCase);

    public static bool IsNamedAsHash(FieldInfo field) => field.Name.Contains("hash", StringComparison.OrdinalIgnoreCase)
        && (Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType) == typeof(int);

    /// <summary>The ignored properties that may show a field of another name, as <c>Events => _pending</c> does.</summary>
    public static IEnumerable<PropertyInfo> IgnoredGettersBeside(FieldInfo field) => IsOfAutoProperty(field)
        ? []
        : field.DeclaringType!.GetProperties(Declared)
            .Where(each => each.CanRead && IsIgnored(each) && !IsAutomatic(each) && each.GetIndexParameters().Length == 0);

    /// <summary>Whether only its content tells if a field holds data or a service.</summary>
    public static bool IsOpen(FieldInfo field) => field.FieldType is var type && (type == typeof(object)
        || (type.IsAbstract && !IsCollection(type)
            && (field.IsInitOnly || !(IsRecord(type) || type.IsDefined(typeof(JsonDerivedTypeAttribute))))));

    /// <summary>Whether one of the <see cref="Data"/> fields holds data, in an object or in its copy.</summary>
    public static bool HoldsData(FieldInfo field, object owner, object? copy)
    {
        if (!IsOpen(field))
        {
            return true;
        }

        // In a field that has changed from one of the application's classes to another, the class is the data.
        var (held, initial) = (field.GetValue(owner)?.GetType(), copy is null ? null : field.GetValue(copy)?.GetType());
        return IsValue(held) || IsValue(initial) || (!field.IsInitOnly && held != initial && IsOwn(held) && IsOwn(initial));

        bool IsValue(Type? type) => type is not null && !IsService(type)
            && (type.IsValueType || type.IsAssignableTo(typeof(IEnumerable)) || type.IsAssignableTo(typeof(IFormattable))
                || (IsOwn(type) && (IsRecord(type) || Data(type).Any(IsContent))));

        // Nothing can be called on an object, so it is no service. A service has private fields too, but rarely shows them.
        bool IsContent(FieldInfo inner) => field.FieldType == typeof(object) || inner.IsPublic
            || inner.DeclaringType!.GetProperties().Any(property => Backs(inner, property));

        static bool IsOwn(Type? type) => type is { Assembly.IsDynamic: false } && !IsService(type) && !IsOfFramework(type)
            && !type.IsAssignableTo(typeof(TimeProvider)) && type.Namespace?.StartsWith("Microsoft.", StringComparison.Ordinal) != true;
    }

    public static bool IsRecord(Type type) => type.GetMember("<Clone>$").Length > 0;

    private static bool IsOfAutoProperty(FieldInfo field) => field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);

    /// <summary>The application's resolver has removed the public property of this field from the contract.</summary>
    private static bool IsLeftOut(FieldInfo field, JsonTypeInfo contract) =>
        contract.Kind == JsonTypeInfoKind.Object
        && contract.Type.GetProperties().FirstOrDefault(each => each.GetMethod is { IsPublic: true } && Backs(field, each)) is { } member
        && !contract.Properties.Any(property => NameOf(property) == member.Name);

    private static bool IsService(Type type) =>
        type.IsPointer || type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(IDisposable))
        || type.Namespace is "System.Threading" or "System.Diagnostics" or "System.Text.RegularExpressions"
        || type == typeof(Random) || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>));

    private static bool IsData(FieldInfo field) => !IsService(field.FieldType) && !(IsOpen(field) && IsOfFramework(field.DeclaringType!))
        && !IsIgnored(field) && !field.IsDefined(typeof(NonSerializedAttribute))
        && !field.DeclaringType!.GetProperties(Declared).Any(property => IsIgnored(property) && StorageOf(property)?.Name == field.Name);
}

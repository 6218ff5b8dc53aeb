using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// A record with <c>Price { get; init; } = Price * 1.2m</c> is declared like any other, but each read would change it. Constructing each
/// record of a value again shows that, at less cost than reading the JSON back.
/// </summary>
internal sealed class RecordConstructors
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, RecordConstructors> s_byContract = [];

    private readonly ConstructorInfo? _constructor;
    private readonly Func<object, object?>[] _arguments;
    private readonly (Func<object, object?> Get, JsonTypeInfo Contract)[] _parts;
    private readonly JsonTypeInfo? _element;

    private RecordConstructors(JsonTypeInfo contract)
    {
        var members = contract.Properties.Where(member => TypeFields.RoleOf(member).HoldsData).ToList();
        var bound = members.Where(member => member.AssociatedParameter is not null).OrderBy(member => member.AssociatedParameter!.Position);
        _arguments = TypeFields.IsGenerated(contract.Type) ? [] : [.. bound.Select(member => member.Get!)];
        _constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
        _parts = [.. members.Where(each => HasParts(each.PropertyType)).Select(each => (each.Get!, ContractOf(each.PropertyType)))];
        _element = contract.ElementType is { } element && HasParts(element) ? ContractOf(element) : null;

        JsonTypeInfo ContractOf(Type type) => contract.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

        bool HasParts(Type type) => ContractOf(type).Kind != JsonTypeInfoKind.None;
    }

    /// <summary>Whether all records in a value of one of the <see cref="PlainTypes"/> keep their arguments. False if in doubt.</summary>
    public static bool Keep(object value, JsonTypeInfo contract) =>
        Keep(value, contract, contract.Options.ReferenceHandler is null ? null : new(ReferenceEqualityComparer.Instance));

    /// <summary><paramref name="seen"/> is null unless the options allow cycles.</summary>
    private static bool Keep(object? value, JsonTypeInfo contract, HashSet<object>? seen) =>
        value is null || seen?.Add(value) == false || s_byContract.GetValue(contract, static each => new(each)).KeepAllOf(value, seen);

    private bool KeepAllOf(object value, HashSet<object>? seen)
    {
        foreach (var (get, contract) in _parts)
        {
            if (!Keep(get(value), contract, seen))
            {
                return false;
            }
        }

        return _element is not null ? KeepItemsOf(value, _element, seen) : _arguments.Length == 0 || KeepArgumentsOf(value);
    }

    /// <summary>A query or an iterator is not run a second time.</summary>
    private static bool KeepItemsOf(object value, JsonTypeInfo element, HashSet<object>? seen) =>
        ((value as IDictionary)?.Values ?? value as IList) is { } items && items.Cast<object?>().All(item => Keep(item, element, seen));

    private bool KeepArgumentsOf(object value)
    {
        if (_constructor?.GetParameters().Length != _arguments.Length)
        {
            return false;
        }

        var arguments = Array.ConvertAll(_arguments, get => get(value));
        object copy;
        try
        {
            copy = _constructor.Invoke(arguments);
        }
        catch (TargetInvocationException)
        {
            // Reading the value back reports the cause.
            return false;
        }

        for (var i = 0; i < arguments.Length; i++)
        {
            var kept = _arguments[i](copy);
            if (kept is ValueType ? !kept.Equals(arguments[i]) : !ReferenceEquals(kept, arguments[i]))
            {
                return false;
            }
        }

        return true;
    }
}

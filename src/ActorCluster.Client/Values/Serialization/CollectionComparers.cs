using System.Collections;
using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>JSON has the items of a set or a dictionary, but not the comparer by which it finds them.</summary>
internal static class CollectionComparers
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, StrongBox<bool>> s_isPlain = [];

    /// <summary>Checks a value that its writer reads back later, and so expects to behave as before.</summary>
    /// <exception cref="JsonException">A comparer, or another part of the value, would be lost.</exception>
    public static void Require(object? state, ValueSerializer values)
    {
        // The check would run a lazy sequence, which may have effects or yield its items only once.
        if (state is null or Bytes or IEnumerator or IQueryable)
        {
            return;
        }

        var contract = values.ContractOf(state.GetType());
        if (s_isPlain.GetValue(contract, each => new(PlainTypes.Includes(each, withComparers: true))).Value)
        {
            return;
        }

        var json = values.WriteUnverified(state, contract.Type);
        if (new RoundTrip(values, mustBeReadable: false) { KeepsComparers = true }.Of(state, contract, json) is { } loss)
        {
            throw new JsonException($"{contract.Type.Name} cannot be stored because of ${loss.Path}: {loss.Reason}");
        }
    }

    /// <summary>Whether a collection has a special comparer that its copy lacks.</summary>
    public static bool IsLost(object collection, object copy) => SpecialOf(collection) is { } comparer
        && (comparer is StringComparer ? !comparer.Equals(SpecialOf(copy)) : comparer.GetType() != SpecialOf(copy)?.GetType());

    private static object? SpecialOf(object collection)
    {
        if (WrappedBy(collection) is { } inner)
        {
            return SpecialOf(inner);
        }

        var property = collection.GetType().GetProperties()
            .FirstOrDefault(each => each.Name is "Comparer" or "KeyComparer"
                && each.PropertyType.IsGenericType && TypeFields.IsOfFramework(each.DeclaringType!));
        if (property?.GetValue(collection) is not { } found)
        {
            return null;
        }

        var sorts = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var standard = (sorts ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(property.PropertyType.GenericTypeArguments)
            .GetProperty(nameof(Comparer<object>.Default))!.GetValue(null);
        return found.Equals(standard) || (!sorts && found.Equals(StringComparer.Ordinal)) ? null : found;
    }

    /// <summary>The collection inside a read-only wrapper, which has the comparer; null for any other collection.</summary>
    private static object? WrappedBy(object collection)
    {
        for (var type = collection.GetType(); type is not null; type = type.BaseType)
        {
            var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
            if (definition == typeof(ReadOnlyDictionary<,>) || definition == typeof(ReadOnlySet<>))
            {
                var name = collection is IDictionary ? "Dictionary" : "Set";
#pragma warning disable RS0030 // These protected properties are documented API, and no public member gives the comparer.
                return type.GetProperty(name, TypeFields.Declared)?.GetValue(collection)
                    ?? throw new NotSupportedException($"the comparer of a {type.Name} cannot be checked on .NET {Environment.Version}");
#pragma warning restore RS0030
            }
        }

        return null;
    }
}

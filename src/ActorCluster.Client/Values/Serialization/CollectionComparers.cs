using System.Reflection;

namespace ActorCluster.Client;

/// <summary>JSON has the items of a set or a dictionary, but not the comparer by which it finds them.</summary>
internal static class CollectionComparers
{
    /// <summary>Whether a collection has a special comparer that its copy lacks.</summary>
    public static bool IsLost(object collection, object copy) => SpecialOf(collection) is { } comparer
        && (comparer is StringComparer ? !comparer.Equals(SpecialOf(copy)) : comparer.GetType() != SpecialOf(copy)?.GetType());

    private static object? SpecialOf(object collection)
    {
        var property = collection.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .FirstOrDefault(each => each.Name is "Comparer" or "KeyComparer" or "Dictionary" or "Set"
                && each.PropertyType.IsGenericType && TypeFields.IsOfFramework(each.DeclaringType!));
        if (property?.GetValue(collection) is not { } found)
        {
            return null;
        }

        if (TypeFields.IsCollection(property.PropertyType))
        {
            // A read-only wrapper has the comparer of the collection inside.
            return SpecialOf(found);
        }

        var sorts = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var standard = (sorts ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(property.PropertyType.GenericTypeArguments)
            .GetProperty(nameof(Comparer<object>.Default))!.GetValue(null);
        return found.Equals(standard) || (!sorts && found.Equals(StringComparer.Ordinal)) ? null : found;
    }
}

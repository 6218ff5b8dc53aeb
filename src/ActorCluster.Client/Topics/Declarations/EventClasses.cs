using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>Finds the classes of undeclared events under a base class, an interface or <c>object</c>.</summary>
internal static class EventClasses
{
    private static readonly ConcurrentDictionary<(Type Base, Assembly Home), EventClass[]> s_under = new();

    /// <summary>
    /// The concrete classes that are assignable to a type, in its own assembly and in the reader's. A class that one of the others upcasts
    /// is left out.
    /// </summary>
    /// <param name="baseType">The type.</param>
    /// <param name="home">The assembly of the aggregate or handler.</param>
    public static IReadOnlyList<EventClass> Under(Type baseType, Assembly home) => s_under.GetOrAdd((baseType, home), static key =>
    {
        Assembly[] assemblies = TypeFields.IsOfFramework(key.Base) ? [key.Home] : [key.Home, key.Base.Assembly];

        // An assembly lists only the definition of a generic class.
        Type[] constructed = key.Base.IsConstructedGenericType ? [key.Base] : [];
        var found = assemblies.Distinct().SelectMany(TypesOf).Concat(constructed)
            .Where(type => key.Base.IsAssignableFrom(type) && CanBeEvent(type))
            .Select(EventClass.Unchecked)
            .ToList();
        var upcasting = found.FindAll(each => each.StoredTypes.Count > 1);
        return [.. found.Where(each => !upcasting.Exists(newer => newer.Upcasts(each.Type)))];
    });

    private static bool CanBeEvent(Type type) => type is { IsAbstract: false, IsEnum: false, ContainsGenericParameters: false }
        && !type.IsAssignableTo(typeof(Delegate)) && IsLoadableAnd(() => EventClass.Unchecked(type).Name is not null);

    /// <summary>False if the test meets an attribute or a parameter whose class is in a library that is not deployed.</summary>
    public static bool IsLoadableAnd(Func<bool> test)
    {
        try
        {
            return test();
        }
        catch (Exception missing) when (missing is IOException or TypeLoadException)
        {
            return false;
        }
    }

    public static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            return partly.Types.OfType<Type>();
        }
    }
}

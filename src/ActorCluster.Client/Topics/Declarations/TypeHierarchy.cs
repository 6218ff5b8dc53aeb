using System.Reflection;

namespace ActorCluster.Client.Topics.Declarations;

internal static class TypeHierarchy
{
    public static IEnumerable<Type> LoadableTypes(this Assembly? program)
    {
        try
        {
            return program?.GetTypes() ?? [];
        }
        catch (ReflectionTypeLoadException partly)
        {
            return partly.Types.OfType<Type>(); // A class that cannot be loaded cannot be used either.
        }
    }

    /// <summary>A type, and then its base classes from the nearest.</summary>
    public static IEnumerable<Type> WithBaseClasses(this Type type)
    {
        for (var each = type; each is not null; each = each.BaseType)
        {
            yield return each;
        }
    }

    /// <summary>The most specific parameter types that take a class, as C# chooses an overload. More than one is an ambiguity.</summary>
    public static List<Type> ClosestTo(this IEnumerable<Type> parameterTypes, Type argument)
    {
        var fitting = parameterTypes.Where(argument.IsAssignableTo).Distinct().ToList();
        return fitting.FindAll(one => !fitting.Exists(other => other != one && other.IsAssignableTo(one)));
    }
}

using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// A declaration does not say which fields a hand-written getter shows. Where names leave that open, the getter's results decide.
/// </summary>
internal static class GetterResults
{
    /// <summary>An iterator may have no end.</summary>
    private const int MaxItems = 10_000;

    /// <summary>The getter's value, with a sequence as a list; or the type of its exception.</summary>
    public static object? Of(Func<object, object?> getter, object owner)
    {
        try
        {
            var value = getter(owner);
            return value is IEnumerable items and not (string or IQueryable) ? items.Cast<object?>().Take(MaxItems).ToList() : value;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // An application's getter may throw anything, for example if it divides by a member that old JSON lacks.
            return cause.GetBaseException().GetType();
        }
    }

    public static bool AreEqual(object? one, object? other) =>
        one is Type ? one.Equals(other) : new RoundTrip(ValueSerializer.Default, mustBeReadable: false).HaveEqualFields(one, other);

    public static bool IsUnset(FieldInfo field, object owner) => Equals(field.GetValue(owner), TypeFields.DefaultOf(field.FieldType));

    /// <summary>Whether a getter's result differs between a field with this content and an unset one. The owner stays unchanged.</summary>
    public static bool DependsOn(Func<object, object?> getter, FieldInfo field, object owner, object? content)
    {
        var with = Of(getter, CopyOf(owner, field, content));
        var without = Of(getter, CopyOf(owner, field, null));

        // A getter that reads the clock differs at every call.
        return !AreEqual(with, without) && AreEqual(with, Of(getter, CopyOf(owner, field, content)));
    }

    /// <summary>Whether a field is a getter's cache, as in <c>Summary => _text ??= Describe()</c>.</summary>
    private static bool Fills(Func<object, object?> getter, FieldInfo field, object owner)
    {
        var copy = CopyOf(owner, field, null);
        Of(getter, copy);
        return !IsUnset(field, copy);
    }

    public static bool Shows(Func<object, object?> getter, FieldInfo field, object owner, object? content) =>
        DependsOn(getter, field, owner, content) || Fills(getter, field, owner);

    public static bool IsShownByIgnored(FieldInfo field, object owner, object? content) =>
        TypeFields.IgnoredGettersBeside(field).Any(property => Shows(property.GetValue, field, owner, content));

    /// <summary>A shallow copy with one other field. Null gives a field of a value type its default.</summary>
    private static object CopyOf(object owner, FieldInfo changed, object? content)
    {
        var copy = RuntimeHelpers.GetUninitializedObject(owner.GetType());
        GC.SuppressFinalize(copy);
        foreach (var field in TypeFields.All(owner.GetType()))
        {
            field.SetValue(copy, field.GetValue(owner));
        }

        changed.SetValue(copy, content);
        return copy;
    }
}

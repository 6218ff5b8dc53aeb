using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>
/// For each <c>dynamic</c> call, a class declares a <see cref="CallSite{T}"/> field in a nested class. The field's type has the call's
/// target and arguments, but does not tell which method makes the call.
/// </summary>
internal static class DynamicCalls
{
    private const BindingFlags AllDeclared = TypeFields.Declared | BindingFlags.Static;

    /// <summary>Whether a method's class makes a dynamic call whose target and number of arguments fit that method.</summary>
    public static bool MayReach(MethodInfo method) => method.DeclaringType!.GetNestedTypes(AllDeclared)
        .SelectMany(nested => nested.GetFields(AllDeclared))
        .Where(field => field.FieldType.BaseType == typeof(CallSite))
        .Select(field => field.FieldType.GenericTypeArguments[0].GetMethod(nameof(Action.Invoke))!.GetParameters())
        .Any(call => call is [_, var target, .. var arguments] && arguments.Length == method.GetParameters().Length
            && (target.ParameterType == typeof(Type) ? method.IsStatic : MayHoldOwnClass(target.ParameterType)));

    /// <summary>Whether a method of another name, such as <c>Raise(object e)</c>, could make or receive that call instead.</summary>
    public static bool HasOtherCandidate(MethodInfo method) => method.DeclaringType!.GetMembers(AllDeclared).OfType<MethodBase>()
        .Where(other => other.Name != method.Name && other.Name != nameof(Equals) && !TypeFields.IsGenerated(other))
        .Any(other => other.GetParameters().Any(parameter => MayHoldOwnClass(parameter.ParameterType)));

    private static bool MayHoldOwnClass(Type type) => type.GetElementType() is { } element
        ? MayHoldOwnClass(element)
        : type == typeof(object) || !(type.IsEnum || TypeFields.IsOfFramework(type)) || type.GenericTypeArguments.Any(MayHoldOwnClass);
}

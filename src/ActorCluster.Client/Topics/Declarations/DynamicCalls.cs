using System.Dynamic;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;
using Microsoft.CSharp.RuntimeBinder;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>What an <c>Apply</c> for a base type does with an event.</summary>
internal enum ApplyRole
{
    Handler,

    /// <summary><c>Apply(object e) => Apply((dynamic)e)</c> would call itself without end for an event that no other takes.</summary>
    Dispatcher,
    Unknown,
}

/// <summary>
/// Tells a dispatcher from a handler. For each <c>dynamic</c> call, a class declares a <see cref="CallSite{T}"/> field in a nested class.
/// The field does not tell which method makes the call. So the method is tried once, with an argument that no dynamic call can bind.
/// </summary>
internal static class DynamicCalls
{
    private const BindingFlags AllDeclared = TypeFields.Declared | BindingFlags.Static;

    /// <param name="method">The method.</param>
    /// <param name="eventType">The type that it takes.</param>
    /// <param name="narrower">The types of the overloads to which it could dispatch.</param>
    /// <param name="tryOut">Calls the method on an aggregate that is thrown away.</param>
    public static ApplyRole RoleOf(MethodInfo method, Type eventType, List<Type> narrower, Action<object?> tryOut)
    {
        var sites = SitesThatFit(method);
        if (narrower.Count == 0 || sites.Count == 0)
        {
            return ApplyRole.Handler;
        }

        // No stand-in can derive from a base class. Null serves instead, if it is ambiguous between two overloads.
        var standIn = StandInFor(eventType);
        var isNullAmbiguous = !narrower.Exists(one => narrower.TrueForAll(one.IsAssignableTo));
        var role = standIn is not null || isNullAmbiguous ? Observe(() => tryOut(standIn), sites) : ApplyRole.Unknown;
        return role == ApplyRole.Unknown && !HasOtherCandidate(method) ? ApplyRole.Dispatcher : role;
    }

    private static object? StandInFor(Type eventType)
    {
        if (eventType.IsInterface)
        {
            return DispatchProxy.Create(eventType, typeof(Unbindable));
        }

        return eventType == typeof(object) ? new Unbindable() : null;
    }

    private static ApplyRole Observe(Action call, List<FieldInfo> sites)
    {
        try
        {
            call();
            return ApplyRole.Handler;
        }
        catch (RuntimeBinderException)
        {
            // A site exists from its first use on. The method has used one of these, which may call When(e) as well as Apply(e).
            var names = sites.Select(field => (field.GetValue(null) as CallSite)?.Binder).OfType<InvokeMemberBinder>()
                .Select(binder => binder.Name).Distinct().ToList();
            if (!names.Contains("Apply"))
            {
                return ApplyRole.Handler;
            }

            return names.Count == 1 ? ApplyRole.Dispatcher : ApplyRole.Unknown;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The application's code has rejected the argument, perhaps before a dynamic call.
            return ApplyRole.Unknown;
        }
    }

    /// <summary>The dynamic calls of a method's class whose target and number of arguments fit that method.</summary>
    private static List<FieldInfo> SitesThatFit(MethodInfo method)
    {
        var owner = method.DeclaringType!;
        var holders = owner.GetNestedTypes(AllDeclared)
            .Where(nested => nested.GetGenericArguments().Length == owner.GenericTypeArguments.Length)
            .Select(nested => nested.IsGenericTypeDefinition ? nested.MakeGenericType(owner.GenericTypeArguments) : nested);
        return [.. holders.SelectMany(nested => nested.GetFields(AllDeclared)).Where(Fits)];

        bool Fits(FieldInfo site) => site.IsStatic && site.FieldType.BaseType == typeof(CallSite)
            && site.FieldType.GenericTypeArguments[0].GetMethod(nameof(Action.Invoke))!.GetParameters() is [_, var target, .. var arguments]
            && arguments.Length == method.GetParameters().Length
            && (target.ParameterType == typeof(Type) ? method.IsStatic : MayHoldOwnClass(target.ParameterType));
    }

    /// <summary>Whether a method of another name, such as <c>Raise(object e)</c>, could make or receive the call instead.</summary>
    private static bool HasOtherCandidate(MethodInfo method) => method.DeclaringType!.GetMembers(AllDeclared).OfType<MethodBase>()
        .Where(other => other.Name != method.Name && other.Name != nameof(Equals) && !TypeFields.IsGenerated(other))
        .Any(other => other.GetParameters().Any(parameter => MayHoldOwnClass(parameter.ParameterType)));

    private static bool MayHoldOwnClass(Type type) => type.GetElementType() is { } element
        ? MayHoldOwnClass(element)
        : type == typeof(object) || !(type.IsEnum || TypeFields.IsOfFramework(type)) || type.GenericTypeArguments.Any(MayHoldOwnClass);

    /// <summary>An event with default values that fails each dynamic call.</summary>
#pragma warning disable CA1852 // DispatchProxy derives a class from it.
    internal class Unbindable : DispatchProxy, IDynamicMetaObjectProvider
#pragma warning restore CA1852
    {
        public DynamicMetaObject GetMetaObject(Expression parameter) => throw new RuntimeBinderException();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.ReturnType switch
        {
            var type when type == typeof(string) => "",
            { IsValueType: true } type when type != typeof(void) => Activator.CreateInstance(type),
            _ => null,
        };
    }
}

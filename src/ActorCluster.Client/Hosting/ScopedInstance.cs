using System.Reflection;
using ActorCluster.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>
/// Instances of an application's classes, each with the services of a scope of its own. The classes need no registration.
/// </summary>
internal static class ScopedInstance
{
    /// <summary>Makes an instance, and disposes of it after its use.</summary>
    public static async Task<TResult> UseAsync<T, TResult>(IServiceScopeFactory scopes, Func<T, Task<TResult>> use)
        where T : class
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            TResult result = default!;
            await UseInScopeAsync<T>(scope.ServiceProvider, async instance => result = await use(instance).ConfigureAwait(false))
                .ConfigureAwait(false);
            return result;
        }
    }

    /// <summary>The same in a scope that the caller owns.</summary>
    public static async Task UseInScopeAsync<T>(IServiceProvider scope, Func<T, Task> use)
        where T : class
    {
        if (scope.GetService<T>() is { } registered)
        {
            await use(registered).ConfigureAwait(false);
            return;
        }

        var instance = ActivatorUtilities.CreateInstance<T>(scope);
        try
        {
            await use(instance).ConfigureAwait(false);
        }
        finally
        {
            await DisposeAsync(instance).ConfigureAwait(false);
        }
    }

    /// <summary>Finds a forgotten registration when the host starts, not when the first instance is needed.</summary>
    /// <exception cref="InvalidOperationException">A service that the class needs is not registered.</exception>
    public static void EnsureServicesOf<T>(IServiceProvider services)
        where T : class
    {
        if (services.GetService<IServiceProviderIsService>() is not { } registered || registered.IsService(typeof(T)))
        {
            return;
        }

        var missing = typeof(T).GetConstructors()
            .Select(constructor => constructor.GetParameters().Where(IsMissing).Select(each => NameOf(each.ParameterType)).ToList())
            .MinBy(names => names.Count);
        if (missing is { Count: > 0 })
        {
            throw new InvalidOperationException($"{typeof(T).Name} needs what is not registered: add {string.Join(", ", missing)} to the host's services");
        }

        bool IsMissing(ParameterInfo parameter) =>
            !parameter.HasDefaultValue
            && !parameter.IsDefined(typeof(FromKeyedServicesAttribute))
            && !registered.IsService(parameter.ParameterType);
    }

    private static string NameOf(Type service)
    {
        if (!service.IsGenericType)
        {
            return service.Name;
        }

        var arguments = string.Join(", ", service.GenericTypeArguments.Select(NameOf));
        var name = $"{service.Name.Split('`')[0]}<{arguments}>";
        return service.GetGenericTypeDefinition() == typeof(IAggregateStore<>) ? $"{name} with AddAggregate<{arguments}>()" : name;
    }

    private static async ValueTask DisposeAsync(object instance)
    {
        if (instance is IAsyncDisposable asynchronous)
        {
            await asynchronous.DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            (instance as IDisposable)?.Dispose();
        }
    }
}

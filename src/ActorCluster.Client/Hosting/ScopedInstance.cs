using System.Reflection;
using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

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

    /// <summary>The same for the services that those services need. It makes one instance, and calls none of its methods.</summary>
    /// <exception cref="InvalidOperationException">The container cannot make the class.</exception>
    public static async Task EnsureCreatableAsync<T>(IServiceProvider services)
        where T : class
    {
        EnsureServicesOf<T>(services);
        if (await FindMissingAsync(services, typeof(T).Name, scope => UseInScopeAsync<T>(scope, _ => Task.CompletedTask))
            .ConfigureAwait(false) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    /// <summary>Makes something once, in a scope of its own. Only a failure of the container itself counts.</summary>
    /// <returns>Why it cannot be made; null if no registration is known to be missing.</returns>
    public static async Task<string?> FindMissingAsync(IServiceProvider services, string subject, Func<IServiceProvider, Task> create)
    {
        try
        {
            var scope = services.CreateAsyncScope();
            await using var disposing = scope.ConfigureAwait(false);
            await create(NodeResolution.Watch(scope.ServiceProvider)).ConfigureAwait(false);
        }
        catch (InvalidOperationException missing) when (IsOfContainer(missing))
        {
            var lacksStore = missing.Message.Contains(typeof(IAggregateStore<>).Name, StringComparison.Ordinal);
            return $"{subject} cannot run: {missing.Message}{(lacksStore ? " AddAggregate<T>() adds a store." : "")}";
        }
        catch (Exception other) when (other is not OutOfMemoryException)
        {
            // A constructor may need what only an attempt has, such as its tenant's space, or a system that is down now.
            services.GetService<ILoggerFactory>()?.CreateLogger(typeof(ScopedInstance))
                .LogDebug(other, "The services of {Subject} cannot be checked at the start", subject);
        }

        return null;
    }

    public static bool IsOfContainer(Exception failure) => failure is InvalidOperationException and not ObjectDisposedException
        && failure.Source?.StartsWith(typeof(ServiceCollection).Namespace!, StringComparison.Ordinal) == true;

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

    public static async ValueTask DisposeAsync(object instance)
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

using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Sagas.Typed;

/// <summary>Makes instances of an application's classes for steps, from the host's services.</summary>
internal sealed class SagaServices(IServiceProvider services)
{
    private readonly IServiceScopeFactory _scopes = services.GetRequiredService<IServiceScopeFactory>();

    /// <exception cref="InvalidOperationException">A service that the class needs is not registered.</exception>
    public void Ensure<T>()
        where T : class => ScopedInstance.EnsureServicesOf<T>(services);

    public Task<TResult> UseAsync<T, TResult>(Func<T, Task<TResult>> use)
        where T : class => ScopedInstance.UseAsync(_scopes, use);
}

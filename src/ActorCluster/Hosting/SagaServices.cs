using ActorCluster.Sagas;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>The host's services, for the steps of sagas with typed state.</summary>
internal sealed class SagaServices(IServiceProvider services) : ISagaServices
{
    private readonly IServiceScopeFactory _scopes = services.GetRequiredService<IServiceScopeFactory>();

    public void Ensure<T>()
        where T : class => ScopedInstance.EnsureServicesOf<T>(services);

    public Task<TResult> UseAsync<T, TResult>(Func<T, Task<TResult>> use)
        where T : class => ScopedInstance.UseAsync(_scopes, use);
}

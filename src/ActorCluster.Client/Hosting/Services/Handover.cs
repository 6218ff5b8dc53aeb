using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Stops a host's background work in order. A host first tells all hosted services that it is stopping, and then stops them from the last
/// one registered, which is the web server. So the first of our services to be stopped knows that the requests have ended:
/// <code>
/// stopping   the instance turns unready. Without the new defaults, handlers, the worker and unawaited tables stop now
/// stop       the web server finishes its requests; then handlers and the worker stop; then tables and the outbox
/// stopped    an embedded node stops
/// </code>
/// </summary>
internal sealed class Handover(IServiceProvider services)
{
    private readonly bool _stopsAfterRequests = NewDefaults.Of(services).StopsAfterRequests;
    private readonly Lock _gate = new();
    private Task? _running;

    public static void AddTo(IServiceCollection services) => services.TryAddSingleton<Handover>();

    /// <summary>Registers a kind of work as a hosted service. It must pass the host's two calls on to this class.</summary>
    /// <returns>False if the host has it already.</returns>
    public static bool TryAdd<T>(IServiceCollection services)
        where T : class, IHostedWork, IHostedService
    {
        if (services.Any(each => each.ServiceType == typeof(T)))
        {
            return false;
        }

        AddTo(services);
        services.AddSingleton<T>().AddHostedService(provider => provider.GetRequiredService<T>());
        services.AddSingleton<IHostedWork>(provider => provider.GetRequiredService<T>());
        return true;
    }

    public Task StoppingAsync(IHostedWork work, CancellationToken hostTimeout) =>
        IsLate(work) ? Task.CompletedTask : work.HandOverAsync(hostTimeout);

    /// <summary>The first call stops all remaining work, and each call waits for that.</summary>
    public Task StopAsync(CancellationToken hostTimeout)
    {
        lock (_gate)
        {
            return _running ??= Task.Run(() => RunAsync(hostTimeout), CancellationToken.None);
        }
    }

    private bool IsLate(IHostedWork work) => _stopsAfterRequests || work.IsAwaited;

    private async Task RunAsync(CancellationToken hostTimeout)
    {
        foreach (var stage in services.GetServices<IHostedWork>().Where(IsLate).GroupBy(work => work.IsAwaited).OrderBy(each => each.Key))
        {
            await Task.WhenAll(stage.Select(work => work.HandOverAsync(hostTimeout))).ConfigureAwait(false);
        }
    }
}

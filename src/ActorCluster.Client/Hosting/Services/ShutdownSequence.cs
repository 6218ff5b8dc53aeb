using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Stops a host's background work in order. A host first tells all hosted services that it is stopping, and then stops them from the last
/// one registered, which is the web server. So the first of our services to be stopped knows that the requests have ended:
/// <code>
/// stopping   the instance turns unready
/// stop       the web server finishes its requests; then handlers and the worker stop; then tables and the outbox
/// stopped    an embedded node stops
/// </code>
/// The host has one timeout for all that, and a request that hangs uses it up. So handlers and the worker wait for the requests only for a
/// grace, and the later stages get that time back. With a grace of 5 s and a host's timeout of 30 s:
/// <code>
/// 0 s: a request hangs    5 s: handlers and the worker drain    30 s: the host ends the request, and tables stop    35 s: the end
/// </code>
/// </summary>
internal sealed class ShutdownSequence(IServiceProvider services, StopOrder order)
{
    private readonly TaskCompletionSource _requestsEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Task? _running;

    public static void AddTo(IServiceCollection services) =>
        services.TryAddSingleton(host => new ShutdownSequence(host, new(services)));

    /// <summary>Registers a kind of work as a hosted service. Its <c>StopAsync</c> must call that of this class.</summary>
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

    /// <inheritdoc cref="StopOrder.Validate"/>
    public void Validate() => order.Validate(services);

    /// <summary>The web server is about to finish its requests.</summary>
    public void BeginGrace(TimeSpan grace, CancellationToken hostTimeout)
    {
        lock (_gate)
        {
            _running ??= Task.Run(() => RunAfterGraceAsync(grace, hostTimeout), CancellationToken.None);
        }
    }

    /// <summary>The first call stops all remaining work, and each call waits for that.</summary>
    public Task StopAsync(CancellationToken hostTimeout)
    {
        _requestsEnded.TrySetResult();
        lock (_gate)
        {
            return _running ??= Task.Run(() => RunAsync(hostTimeout), CancellationToken.None);
        }
    }

    private async Task RunAfterGraceAsync(TimeSpan grace, CancellationToken hostTimeout)
    {
        var began = Stopwatch.GetTimestamp();
        await _requestsEnded.Task.WaitAsync(grace, hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var waited = Stopwatch.GetElapsedTime(began);
        using var timeout = new CancellationTokenSource();
        using var extension = hostTimeout.Register(() => timeout.CancelAfter(waited));
        await RunAsync(timeout.Token).ConfigureAwait(false);
    }

    private async Task RunAsync(CancellationToken timeout)
    {
        var stages = services.GetServices<IHostedWork>().ToLookup(work => work.IsAwaited);
        await Task.WhenAll(stages[false].Select(work => work.DrainAsync(timeout))).ConfigureAwait(false);
        await _requestsEnded.Task.ConfigureAwait(false);
        await Task.WhenAll(stages[true].Select(work => work.DrainAsync(timeout))).ConfigureAwait(false);
    }
}

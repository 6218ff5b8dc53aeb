using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Services;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Client.Hosting;

/// <summary>Finds ahead of time what would fail a host's start. It starts nothing, and makes no call to the cluster.</summary>
internal static class HostValidation
{
    /// <summary>Runs the validators of <c>ValidateOnStart</c>.</summary>
    /// <exception cref="OptionsValidationException">One fails.</exception>
    /// <exception cref="AggregateException">Several fail.</exception>
    public static async Task ValidateOptionsAsync(IServiceProvider services)
    {
        foreach (var validator in services.GetServices<IAsyncStartupValidator>())
        {
            await validator.ValidateAsync().ConfigureAwait(false);
        }
    }

    /// <exception cref="InvalidOperationException">The order of the host's stop, an event or a handler has a mistake.</exception>
    public static async Task ValidateRegistrationsAsync(IServiceProvider services)
    {
        services.GetService<ShutdownSequence>()?.Validate();
        await new DeclarationChecks(services).StartingAsync(CancellationToken.None).ConfigureAwait(false);
        foreach (var consumer in services.GetServices<ConsumerDefinition>())
        {
            await consumer.EnsureServicesAsync(services).ConfigureAwait(false);
        }
    }

    /// <returns>See <see cref="ServiceContract.PrepareApprovalAsync"/>; null if the service has no contract.</returns>
    /// <exception cref="InvalidOperationException">A registration, an activity or a database context has a mistake.</exception>
    public static async Task<Action<IReadOnlyDictionary<string, string>>?> ValidateWorkAsync(IServiceProvider services)
    {
        await ValidateRegistrationsAsync(services).ConfigureAwait(false);
        foreach (var work in services.GetServices<IHostedWork>())
        {
            await work.ValidateAsync().ConfigureAwait(false);
        }

        return services.GetService<ServiceContract>() is { } contract ? await contract.PrepareApprovalAsync().ConfigureAwait(false) : null;
    }
}

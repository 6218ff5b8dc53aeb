using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Client.Hosting;

/// <summary>Finds ahead of time what would fail a host's start. It starts nothing, and makes no call to the cluster.</summary>
internal static class HostValidation
{
    /// <summary>Runs the host's startup validators, such as those of <c>ValidateOnStart</c>.</summary>
    /// <exception cref="OptionsValidationException">One fails.</exception>
    /// <exception cref="AggregateException">Several fail.</exception>
    public static async Task ValidateOptionsAsync(IServiceProvider services)
    {
        var validators = services.GetServices<IAsyncStartupValidator>().ToList();
#pragma warning disable SYSLIB0066 // A host still runs a validator of the obsolete interface.
        var synchronous = services.GetService<IStartupValidator>();
#pragma warning restore SYSLIB0066

        // As in the host's start, the application's synchronous validator replaces all others. The built-in one has both interfaces.
        if (synchronous is not null && !validators.Exists(each => each.GetType() == synchronous.GetType()))
        {
            synchronous.Validate();
            return;
        }

        foreach (var validator in validators)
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

    /// <summary>Makes our hosted services, whose constructors check the host too. Its client may require a scope afterwards.</summary>
    /// <exception cref="InvalidOperationException">A registration, an activity or a database context has a mistake.</exception>
    public static async Task ValidateHostedWorkAsync(IServiceProvider services)
    {
        _ = services.GetService<ScopeRequirement>();
        foreach (var work in services.GetServices<IHostedWork>())
        {
            await work.ValidateAsync().ConfigureAwait(false);
        }
    }

    /// <returns>See <see cref="ServiceContract.PrepareApprovalAsync"/>; null if the service has no contract.</returns>
    /// <exception cref="InvalidOperationException">A registration, an activity or a database context has a mistake.</exception>
    public static async Task<Action<IReadOnlyDictionary<string, string>>?> ValidateWorkAsync(IServiceProvider services)
    {
        await ValidateRegistrationsAsync(services).ConfigureAwait(false);
        await ValidateHostedWorkAsync(services).ConfigureAwait(false);
        return services.GetService<ServiceContract>() is { } contract ? await contract.PrepareApprovalAsync().ConfigureAwait(false) : null;
    }
}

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
    public static void ValidateOptions(IServiceProvider services) => services.GetService<IStartupValidator>()?.Validate();

    /// <returns>See <see cref="ServiceContract.PrepareApprovalAsync"/>; null if the service has no contract.</returns>
    /// <exception cref="InvalidOperationException">An event, an activity or a database context has a mistake.</exception>
    public static async Task<Action<IReadOnlyDictionary<string, string>>?> ValidateWorkAsync(IServiceProvider services)
    {
        await new DeclarationChecks(services).StartingAsync(CancellationToken.None).ConfigureAwait(false);
        foreach (var work in services.GetServices<IHostedWork>())
        {
            await work.ValidateAsync().ConfigureAwait(false);
        }

        return services.GetService<ServiceContract>() is { } contract ? await contract.PrepareApprovalAsync().ConfigureAwait(false) : null;
    }
}

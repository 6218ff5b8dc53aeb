using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client;

/// <summary>
/// A host's cluster, for its hosted work. The application may have wrapped <see cref="IActorCluster"/> in a decorator, so public calls go
/// to <paramref name="Api"/>, and all else to <paramref name="Client"/>.
/// </summary>
/// <param name="Api">The service that the application gets.</param>
/// <param name="Client">The client behind it. Null for a mock, and for a wrapper around a client that the host has not made.</param>
internal sealed record HostCluster(IActorCluster Api, ActorClusterClient? Client)
{
    public static HostCluster Of(ActorClusterClient client) => new(client, client);

    /// <returns>Null if the host has no cluster.</returns>
    public static HostCluster? In(IServiceProvider services) => services.GetService<IActorCluster>() is { } api
        ? new(api, api as ActorClusterClient ?? services.GetService<Made>()?.Client)
        : null;

    /// <summary>Keeps the client that the host's registration has made. A decorator calls that registration, and a mock does not.</summary>
    internal sealed class Made
    {
        public ActorClusterClient? Client { get; set; }
    }
}

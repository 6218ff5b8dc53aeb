using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace ActorCluster.Hosting.Testing;

/// <summary>Gives a cluster of one the address that Akka.Cluster requires, without a socket.</summary>
internal sealed class NoNetworkTransport : Transport
{
    /// <summary>Called by remoting, which finds this class by its name in the settings.</summary>
    public NoNetworkTransport(ActorSystem system, Config config) => (System, Config, SchemeIdentifier) = (system, config, "tcp");

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var address = new Address(SchemeIdentifier, System.Name, Config.GetString("hostname"), Config.GetInt("port"));
        return Task.FromResult((address, new TaskCompletionSource<IAssociationEventListener>()));
    }

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        Task.FromException<AssociationHandle>(new InvalidAssociationException("a test node has no network"));

    public override Task<bool> Shutdown() => Task.FromResult(true);
}

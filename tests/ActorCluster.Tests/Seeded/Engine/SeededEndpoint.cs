using ActorCluster.Core;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using Akka.Actor;

namespace ActorCluster.Tests.Seeded;

/// <summary>A message on its way, as bytes.</summary>
internal sealed record SeededParcel(ActorPath Recipient, ActorPath? Sender, int SerializerId, string Manifest, byte[] Payload);

/// <summary>
/// Where the actors of a seeded process are found by those of others. A reference to an actor elsewhere is one of its own: what it is told
/// goes through the system's serializers into the network.
/// </summary>
internal sealed class SeededEndpoint
{
    private readonly SeededNetwork _network;
    private readonly ExtendedActorSystem _system;

    /// <param name="network">Where the others are.</param>
    /// <param name="system">Whose actors they are; its provider knows none but them.</param>
    /// <param name="address">Where the others find them.</param>
    public SeededEndpoint(SeededNetwork network, ActorSystem system, Address address)
    {
        (_network, _system, Address, Process) = (network, (ExtendedActorSystem)system, address, SeededProcess.Of(system));
        network.Listen(this);
    }

    public SeededProcess Process { get; }

    public Address Address { get; }

    /// <summary>An actor by its system's address and its path there.</summary>
    public IActorRef ActorAt(Address address, string path) =>
        RefTo(new RootActorPath(address) / path.Split('/', StringSplitOptions.RemoveEmptyEntries));

    public void Arrived(SeededParcel parcel)
    {
        var message = _system.Serialization.Deserialize(parcel.Payload, parcel.SerializerId, parcel.Manifest);
        RefTo(parcel.Recipient).Tell(message, parcel.Sender is null ? ActorRefs.NoSender : RefTo(parcel.Sender));
    }

    /// <summary>The connection to another process is taken for lost.</summary>
    public void Lost(SeededEndpoint other) =>
        ActorAt(Address, PeerDirectory.MemberPath).Tell(new MemberMessage.PeerLost(new NodeId(other.Process.Name)), ActorRefs.NoSender);

    private IActorRef RefTo(ActorPath path) =>
        path.Address == Address ? _system.Provider.ResolveActorRef(_system.Provider.RootPath / path.Elements) : new Elsewhere(this, path);

    private void Send(ActorPath recipient, object message, IActorRef sender)
    {
        var serializer = _system.Serialization.FindSerializerFor(message);
        var parcel = new SeededParcel(
            recipient,
            sender.IsNobody() ? null : PathOf(sender),
            serializer.Identifier,
            Akka.Serialization.Serialization.ManifestFor(serializer, message),
            serializer.ToBinary(message));
        _network.Send(this, recipient.Address, parcel);
    }

    private ActorPath PathOf(IActorRef actor) => actor is Elsewhere ? actor.Path : new RootActorPath(Address) / actor.Path.Elements;

    /// <summary>An actor of another process.</summary>
    private sealed class Elsewhere(SeededEndpoint here, ActorPath path) : MinimalActorRef
    {
        public override ActorPath Path => path;

        public override IActorRefProvider Provider => here._system.Provider;

        public override bool IsLocal => false;

        /// <summary>The receiver resolves each path anew, so a selection can travel as its message.</summary>
        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is ActorSelectionMessage selection)
            {
                here.Send(path / selection.Elements.Select(name => $"{name}"), selection.Message, sender);
                return;
            }

            here.Send(path, message, sender);
        }
    }
}

using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication.Peers;

/// <summary>
/// The addresses of the other members. They come from the configuration in the log, or else from the settings, and are updated from gossip
/// and from the senders of messages. Removed members are kept, because they may still need an answer. Thread-safe.
/// </summary>
internal sealed class PeerDirectory
{
    /// <summary>The path of a member's actor in its system.</summary>
    public const string MemberPath = "/user/raft";

    /// <summary>The path of its role's actor.</summary>
    public const string RolePath = "/user/raft/role";

    private const string Guardian = "/user";

    private readonly ConcurrentDictionary<NodeId, Known> _peers = new();
    private readonly NodeSettings _settings;
    private readonly Func<Address, string, IActorRef> _resolve;

    /// <param name="settings">Provide this node's name and the members' initial addresses.</param>
    /// <param name="resolve">Finds an actor by its system's address and its path there.</param>
    public PeerDirectory(NodeSettings settings, Func<Address, string, IActorRef> resolve)
    {
        (_settings, _resolve) = (settings, resolve);
        foreach (var member in settings.Members.Where(member => member.Name != settings.Name))
        {
            _peers[member.Name] = At(MemberAddress.Of(settings, member.Remoting), null, null) with { IsFromSettings = true };
        }
    }

    /// <inheritdoc cref="PeerAccess.Courier"/>
    public Action<PeerEnvelope>? Courier { get; init; }

    /// <summary>Sends an envelope to its receiver's role, if that peer is known.</summary>
    public void Send(PeerEnvelope envelope, IActorRef role)
    {
        if (Courier is { } courier)
        {
            courier(envelope);
        }
        else
        {
            RoleOf(envelope.To)?.Tell(envelope, role);
        }
    }

    /// <summary>A peer's member actor; null if the peer is unknown. A space's has another path, and needs a selection.</summary>
    public ICanTell? RefOf(NodeId peer) => _peers.GetValueOrDefault(peer)?.Ref switch
    {
        { } actor when actor.Path.ToStringWithoutAddress() is not MemberPath and var path
            && path.StartsWith(Guardian, StringComparison.Ordinal) => SelectionOf(peer, path),
        var actor => actor,
    };

    /// <summary>The actor of a peer's role; null if the peer is unknown.</summary>
    public IActorRef? RoleOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known.Role : null;

    /// <summary>A peer's address; null if the peer is unknown.</summary>
    public Address? AddressOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known.Address : null;

    /// <summary>Any actor of a peer; null if the peer is unknown.</summary>
    public IActorRef? ActorOf(NodeId peer, string path) => AddressOf(peer) is { } address ? _resolve(address, path) : null;

    /// <summary>
    /// The same for an actor that the peer may stop and start again, as it does when a space sleeps. Remoting remembers which actor had
    /// the path of a reference, and would go on delivering to the stopped one. A selection is resolved for each message.
    /// </summary>
    public ActorSelection? SelectionOf(NodeId peer, string path) =>
        ActorOf(peer, Guardian) is { } guardian ? new(guardian, path[(Guardian.Length + 1)..]) : null;

    public NodeId? PeerAt(Address address)
    {
        foreach (var (peer, known) in _peers)
        {
            if (known.Address == address)
            {
                return peer;
            }
        }

        return null;
    }

    /// <summary>Adopts the addresses that differ from the previous configuration.</summary>
    public void Follow(Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            var before = _peers.GetValueOrDefault(member.Name);
            if (member.Name != _settings.Name && (before?.Id, before?.Configured) != (member.Id, member.Remoting)
                && HostPort.TryParse(member.Remoting, out var remoting))
            {
                var address = MemberAddress.Of(_settings, remoting);
                _peers[member.Name] = before is not null
                    && (before.Address == address || before.IsFoundBeforeLog || IsDisplaced(before, member, configuration))
                    ? before with { Id = member.Id, Configured = member.Remoting }
                    : At(address, member.Id, member.Remoting);
            }
        }
    }

    /// <summary>A peer is at this address now.</summary>
    public void Found(NodeId peer, Address address)
    {
        var before = _peers.GetValueOrDefault(peer);
        if (before?.Address != address || before.IsFromSettings)
        {
            _peers[peer] = At(address, before?.Id, before?.Configured);
        }
    }

    /// <summary>Records the sender's address if the peer is unknown, so that its request can be answered.</summary>
    public void Asked(NodeId peer, IActorRef by)
    {
        // Keep the address, not the actor reference: a new process at that address has another actor.
        if (!by.IsNobody() && !_peers.ContainsKey(peer))
        {
            Found(peer, by.Path.Address);
        }
    }

    /// <summary>
    /// Records the address from which a member of this cluster has sent a message, so that replies go there. The log can hold an older
    /// address: the member may need a leader to correct it, or this node may be replaying old entries.
    /// </summary>
    /// <param name="peer">Its name.</param>
    /// <param name="id">
    /// Its ID, so that a removed member cannot overwrite the address of a new member with the same name. Null for the leader.
    /// </param>
    /// <param name="by">The sender.</param>
    public void Heard(NodeId peer, ulong? id, IActorRef by)
    {
        if (!by.IsNobody() && by.Path.Address.HasGlobalScope && (id is null || _peers.GetValueOrDefault(peer)?.Id == id))
        {
            Found(peer, by.Path.Address);
        }
    }

    /// <summary>
    /// Whether another member has taken the place of one that was found elsewhere. Its new address in the log is then only a guess.
    /// </summary>
    private bool IsDisplaced(Known before, MemberInfo member, Configuration configuration) =>
        before.Id == member.Id && configuration.Members.Any(other => other.Remoting == before.Configured)
        && HostPort.TryParse(before.Configured ?? "", out var former) && before.Address != MemberAddress.Of(_settings, former);

    private Known At(Address address, ulong? id, string? configured) =>
        new(address, _resolve(address, MemberPath), _resolve(address, RolePath), id, configured);

    /// <param name="Address">The peer's address.</param>
    /// <param name="Ref">Its member's actor.</param>
    /// <param name="Role">The actor of its role.</param>
    /// <param name="Id">The member's ID in the last configuration that named it.</param>
    /// <param name="Configured">The member's address in that configuration.</param>
    private sealed record Known(Address Address, IActorRef Ref, IActorRef Role, ulong? Id, string? Configured)
    {
        public bool IsFromSettings { get; init; }

        /// <summary>Gossip names an address only once, and may do so before the journal has been read.</summary>
        public bool IsFoundBeforeLog => Configured is null && !IsFromSettings;
    }
}

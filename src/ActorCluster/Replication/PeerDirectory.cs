using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>
/// The addresses of the other members: from the configuration in the log, else from the settings, and then wherever gossip has found them
/// or their messages come from. It keeps removed members, which may still need an answer. Safe for use by many threads at once.
/// </summary>
internal sealed class PeerDirectory
{
    /// <summary>Where a member's actor is in its system.</summary>
    public const string MemberPath = "/user/raft";

    /// <summary>Where the actor of its role is.</summary>
    public const string RolePath = "/user/raft/role";

    private readonly ConcurrentDictionary<NodeId, Known> _peers = new();
    private readonly NodeSettings _settings;
    private readonly Func<Address, string, IActorRef> _resolve;

    /// <param name="settings">Name this node, and the first addresses of members.</param>
    /// <param name="resolve">Finds an actor by its system's address and its path there.</param>
    public PeerDirectory(NodeSettings settings, Func<Address, string, IActorRef> resolve)
    {
        (_settings, _resolve) = (settings, resolve);
        foreach (var member in settings.Members.Where(member => member.Name != settings.Name))
        {
            Found(member.Name, MemberAddress.Of(settings, member.Remoting));
        }
    }

    /// <summary>A peer's member actor; null where nothing is known of the peer.</summary>
    public IActorRef? RefOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known.Ref : null;

    /// <summary>The actor of a peer's role; null where nothing is known of the peer.</summary>
    public IActorRef? RoleOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known.Role : null;

    /// <summary>Where a peer is; null where nothing is known of the peer.</summary>
    public Address? AddressOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known.Address : null;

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

    /// <summary>Takes over the addresses that differ from the last configuration.</summary>
    public void Follow(Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            var before = _peers.GetValueOrDefault(member.Name);
            if (member.Name != _settings.Name && (before?.Id, before?.Configured) != (member.Id, member.Remoting)
                && HostPort.TryParse(member.Remoting, out var remoting))
            {
                var address = MemberAddress.Of(_settings, remoting);
                _peers[member.Name] = before?.Address == address
                    ? before with { Id = member.Id, Configured = member.Remoting }
                    : At(address, member.Id, member.Remoting);
            }
        }
    }

    /// <summary>A peer is at this address now.</summary>
    public void Found(NodeId peer, Address address)
    {
        var before = _peers.GetValueOrDefault(peer);
        if (before?.Address != address)
        {
            _peers[peer] = At(address, before?.Id, before?.Configured);
        }
    }

    /// <summary>An unknown member has asked for something, and needs an answer.</summary>
    public void Asked(NodeId peer, IActorRef by)
    {
        // The address counts, not this actor: a new process there has another one.
        if (!by.IsNobody() && !_peers.ContainsKey(peer))
        {
            Found(peer, by.Path.Address);
        }
    }

    /// <summary>
    /// A member of this cluster has spoken, and is answered at that address. The log can have an older one: the member may need a leader
    /// to correct it, or this node may be replaying old entries.
    /// </summary>
    /// <param name="peer">Its name.</param>
    /// <param name="id">Its ID: a removed member must not take the address from a new one of its name. Null for the leader.</param>
    /// <param name="by">The sender.</param>
    public void Heard(NodeId peer, ulong? id, IActorRef by)
    {
        if (!by.IsNobody() && by.Path.Address.HasGlobalScope && (id is null || _peers.GetValueOrDefault(peer)?.Id == id))
        {
            Found(peer, by.Path.Address);
        }
    }

    private Known At(Address address, ulong? id, string? configured) =>
        new(address, _resolve(address, MemberPath), _resolve(address, RolePath), id, configured);

    /// <param name="Address">Where the peer is.</param>
    /// <param name="Ref">Its member's actor.</param>
    /// <param name="Role">The actor of its role.</param>
    /// <param name="Id">The member's, in the last configuration that named it.</param>
    /// <param name="Configured">What that one said of its address.</param>
    private sealed record Known(Address Address, IActorRef Ref, IActorRef Role, ulong? Id, string? Configured);
}

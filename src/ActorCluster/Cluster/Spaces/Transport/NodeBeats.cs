using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Spaces.Transport;

/// <summary>What a node tells all others each second while the cluster has spaces. A replica that sleeps adds nothing to it.</summary>
/// <param name="Zone">Its failure domain.</param>
/// <param name="IsAside">It is about to stop, and should not lead.</param>
/// <param name="Kafka">Where it serves Kafka clients; null if it does not.</param>
/// <param name="Applied">Its last applied entry of the default log, which has the users and roles of all spaces.</param>
/// <param name="Wanted">The groups that it needs awake.</param>
/// <param name="Replicas">Those that are awake or have failed, by group.</param>
internal sealed record NodeBeat(
    string Zone, bool IsAside, string? Kafka, long Applied, HashSet<ulong> Wanted, Dictionary<ulong, ReplicaReport> Replicas)
{
    /// <summary>The sizes of the sleeping replicas, by group.</summary>
    public Dictionary<ulong, long> SleptBytes { get; init; } = [];

    /// <summary>Every group that it holds, with the last entry that it is known to have applied.</summary>
    public Dictionary<ulong, long> Held { get; init; } = [];

    /// <inheritdoc cref="PlanView.IsConfirmed"/>
    public bool IsPlanConfirmed { get; init; }

    /// <summary>Requests go by the roles, so a change is sent early.</summary>
    public bool HasRolesOf(NodeBeat? earlier) => Replicas.All(each =>
        earlier?.Replicas.GetValueOrDefault(each.Key) is { } was && (was.Role, was.IsServing) == (each.Value.Role, each.Value.IsServing));
}

/// <param name="Role">Its role in the group, or "failed".</param>
/// <param name="Term">Its term.</param>
/// <param name="IsServing">Whether it has caught up with a leader since its start.</param>
/// <param name="Applied">Its last applied entry.</param>
/// <param name="Bytes">The size that its quota counts.</param>
/// <param name="Warnings">Its problems.</param>
internal sealed record ReplicaReport(string Role, long Term, bool IsServing, long Applied, long Bytes, IReadOnlyList<string> Warnings)
{
    /// <summary>The warning of a replica that has been without a leader for longer than an election takes.</summary>
    public const string Leaderless = "it has no leader";

    /// <summary>The warnings with their kinds. Only a running replica's report has them, at its own node.</summary>
    [JsonIgnore]
    public IReadOnlyList<Concern>? Concerns { get; init; }
}

/// <summary>Sends this node's <see cref="NodeBeat"/>, and keeps the latest of each node. Thread-safe.</summary>
internal sealed class NodeBeats(ReplicaGroup cluster, Courier courier, TimeProvider time)
{
    private const long UpForMs = 5000;
    private const int PollMs = 50;

    /// <summary>A replica that fell asleep during a short stall of its leader would leave its group without a majority.</summary>
    private const long WantedForMs = 30_000;

    private readonly ConcurrentDictionary<NodeId, (NodeBeat Beat, long AtMs)> _latest = [];
    private long _firstSentMs = long.MaxValue;

    /// <summary>Whether each node that runs has had time to be heard.</summary>
    public bool IsComplete =>
        time.NowMs - UpForMs > Volatile.Read(ref _firstSentMs) || cluster.Members.Members.All(member => IsUp(member.Name));

    public bool IsUp(NodeId peer) => Of(peer) is not null;

    public bool IsLost(NodeId peer) => peer != cluster.Self && !IsUp(peer) && IsComplete;

    /// <summary>Null if the node is silent.</summary>
    public NodeBeat? Of(NodeId peer) =>
        _latest.TryGetValue(peer, out var last) && (peer == cluster.Self || AgeMs(last.AtMs) < UpForMs) ? last.Beat : null;

    public ReplicaReport? Of(NodeId peer, ulong group) => Of(peer)?.Replicas.GetValueOrDefault(group);

    public long? SleptBytesOf(NodeId peer, ulong group) =>
        Of(peer) is { } beat && beat.SleptBytes.TryGetValue(group, out var bytes) ? bytes : null;

    public GroupWitness WitnessOf(NodeId peer, ulong group) => Of(peer) switch
    {
        { } beat when beat.Held.ContainsKey(group) => beat.IsPlanConfirmed ? GroupWitness.Confirms : GroupWitness.Holds,
        _ => GroupWitness.None,
    };

    /// <summary>A node keeps its zone while it is down.</summary>
    public string ZoneOf(NodeId peer) => _latest.TryGetValue(peer, out var last) ? last.Beat.Zone : "";

    public bool IsWantedBy(NodeId peer, ulong group) =>
        peer != cluster.Self && _latest.TryGetValue(peer, out var last) && AgeMs(last.AtMs) < WantedForMs
        && last.Beat.Wanted.Contains(group);

    /// <summary>The node whose replica leads in the highest term; null while the group sleeps or elects.</summary>
    public NodeId? LeaderOf(Layout layout) => layout.All
        .Where(seat => Of(seat.Node, layout.Group) is { Role: "leader" })
        .OrderByDescending(seat => Of(seat.Node, layout.Group)?.Term).Select(seat => (NodeId?)seat.Node).FirstOrDefault();

    public PlacementNode[] NodesOf(SpacePlan plan) =>
    [
        .. cluster.Members.Members.Select(member => member.Name).Select(name =>
            new PlacementNode(name, ZoneOf(name), Of(name) is { IsAside: false }, plan.Draining.Contains(name))),
    ];

    public async Task WaitUntilCompleteAsync(CancellationToken cancellation)
    {
        while (!IsComplete)
        {
            await time.DelayAsync(PollMs, cancellation);
        }
    }

    public void Send(NodeBeat beat)
    {
        _latest[cluster.Self] = (beat, time.NowMs);
        Interlocked.CompareExchange(ref _firstSentMs, time.NowMs, long.MaxValue);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(beat);
        foreach (var member in cluster.Members.Members.Select(each => each.Name).Where(name => name != cluster.Self))
        {
            courier.Send(member, new(ParcelKind.Beat, 0, bytes));
        }
    }

    public NodeBeat Take(NodeId from, ReadOnlyMemory<byte> bytes) =>
        (_latest[from] = (JsonSerializer.Deserialize<NodeBeat>(bytes.Span)!, time.NowMs)).Item1;

    private long AgeMs(long atMs) => time.NowMs - atMs;
}

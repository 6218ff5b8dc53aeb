using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Runtime;

namespace ActorCluster.Upkeep;

internal enum PeerTopic
{
    /// <summary>Reports the sender's <see cref="DiskLevel"/> in <see cref="PeerQuestion.Number"/>.</summary>
    LowDisk,

    /// <summary>Asks for a <see cref="SnapshotOffer"/> that includes the entry <see cref="PeerQuestion.Number"/>.</summary>
    Offer,

    /// <summary>Asks for the offered snapshot's bytes from the offset <see cref="PeerQuestion.Number"/> on.</summary>
    Bytes,

    /// <summary>Asks for a topic's events from the offset <see cref="PeerQuestion.Number"/> on, encoded as a chunk.</summary>
    Events,

    /// <summary>Asks for the <see cref="StateHash"/> at the revision <see cref="PeerQuestion.Number"/>.</summary>
    Hash,
}

/// <summary>A request to another member's <see cref="UpkeepActor"/>. It needs no leader.</summary>
internal sealed record PeerQuestion(PeerTopic Topic, long Number, string Name = "", int Count = 0)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    public ulong Cluster { get; init; }

    public string From { get; init; } = "";

    public string To { get; init; } = "";

    /// <summary>Returns null if the member cannot answer or stays silent, as members of earlier releases do.</summary>
    public async Task<byte[]?> AskAsync(Replica replica, NodeId member, TimeSpan? timeout = null)
    {
        var json =
            JsonSerializer.SerializeToUtf8Bytes(this with { Cluster = replica.ClusterId, From = replica.Name.Name, To = member.Name });
        var reply = replica.Peers.ActorOf(member, replica.Scope.PathOf(UpkeepActor.Name)) is { } actor
            ? await ScheduledAsk.SendAsync(replica.System, actor, json, timeout ?? DefaultTimeout)
            : null;
        return reply is [_, ..] ? reply : null;
    }

    public async Task<T?> AskAsync<T>(Replica replica, NodeId member, TimeSpan? timeout = null)
        where T : class => await AskAsync(replica, member, timeout) is { } json ? JsonSerializer.Deserialize<T>(json) : null;
}

/// <summary>A member's snapshot. A size of 0 means that the member's own state is damaged.</summary>
internal sealed record SnapshotOffer(long Term, long Index, long Size, uint Checksum);

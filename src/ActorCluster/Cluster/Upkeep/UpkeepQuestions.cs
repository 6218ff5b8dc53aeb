using System.Text.Json.Serialization;
using ActorCluster.Admission;
using ActorCluster.Peers;

namespace ActorCluster.Upkeep;

/// <summary>The questions by which members watch and repair each other's files.</summary>
internal static class UpkeepQuestions
{
    /// <summary>Reports the asking member's <see cref="DiskLevel"/>.</summary>
    public static readonly Question<Numbered, byte[]> LowDisk = Of<Numbered, byte[]>(topic: 0, timeoutSeconds: 2);

    /// <summary>Asks for a snapshot that includes an entry. There is no response until the member has written one.</summary>
    public static readonly Question<Numbered, SnapshotOffer> Offer = Of<Numbered, SnapshotOffer>(topic: 1, timeoutSeconds: 5);

    /// <summary>Asks for the offered snapshot's bytes from an offset on.</summary>
    public static readonly Question<Numbered, byte[]> Bytes = Of<Numbered, byte[]>(topic: 2, timeoutSeconds: 5);

    /// <summary>Asks for events, encoded as a chunk.</summary>
    public static readonly Question<EventRange, byte[]> Events = Of<EventRange, byte[]>(topic: 3, timeoutSeconds: 5);

    /// <summary>Asks for the hash at a revision.</summary>
    public static readonly Question<Numbered, StateHash> Hash = Of<Numbered, StateHash>(topic: 4, timeoutSeconds: 600);

    /// <summary>Asks for events of which some may be dropped: their number, and then a chunk.</summary>
    public static readonly Question<WantedEvents, byte[]> KeptEvents = Of<WantedEvents, byte[]>(topic: 5, timeoutSeconds: 5);

    private static Question<TRequest, TResponse> Of<TRequest, TResponse>(int topic, int timeoutSeconds)
        where TResponse : class =>
        new("actorcluster-upkeep", TimeSpan.FromSeconds(timeoutSeconds)) { Topic = topic, Dispatcher = BlockingThreads.Dispatcher };

    internal sealed record Numbered(long Number);

    internal sealed record EventRange(
        [property: JsonPropertyName("Name")] string Topic, [property: JsonPropertyName("Number")] long First, int Count);
}

/// <summary>A member's snapshot. A size of 0 means that the member's own state is damaged.</summary>
internal sealed record SnapshotOffer(long Term, long Index, long Size, uint Checksum);

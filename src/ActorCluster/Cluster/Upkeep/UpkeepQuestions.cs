using System.Buffers.Binary;
using System.Text.Json.Serialization;
using ActorCluster.Peers;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>The questions by which members watch and repair each other's files.</summary>
internal sealed class UpkeepQuestions(Replica replica)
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

    private readonly Loans<string, SnapshotSource> _offered = new(replica.Time);

    public void Answer()
    {
        var calls = replica.PeerCalls;
        calls.Answer(LowDisk, (level, asker) =>
        {
            replica.Log.Disk.Hear(new(asker.Name), (DiskLevel)level.Number);
            return Task.FromResult<byte[]?>([1]);
        });
        calls.Answer(Offer, (entry, asker) => Task.FromResult(OfferTo(asker.Name, entry.Number)));
        calls.Answer(Bytes, (offset, asker) => Task.FromResult(Read(asker.Name, offset.Number)));
        calls.Answer(Events, async (range, _) => await EventFileRepair.EncodeAsync(replica, range.Topic, range.First, range.Count));
        calls.Answer(KeptEvents, async (wanted, _) => await ChunkRepair.EncodeAsync(replica, wanted));
        calls.Answer(Hash, (revision, _) => StateHash.ReadAsync(replica, revision.Number));
        replica.Scope.OnStop(_offered.Dispose);
    }

    private static Question<TRequest, TResponse> Of<TRequest, TResponse>(int topic, int timeoutSeconds)
        where TResponse : class =>
        new("actorcluster-upkeep", TimeSpan.FromSeconds(timeoutSeconds)) { Topic = topic, Dispatcher = BlockingThreads.Dispatcher };

    private SnapshotOffer? OfferTo(string member, long entry)
    {
        _offered.Close(member);
        if (replica.View.Damage.Problem is not null)
        {
            return new(0, 0, 0, 0);
        }

        var files = new SnapshotFiles(replica.Log.Snapshots);
        if (files.List() is not [var newest, ..] || newest.Last.Index.Value < entry)
        {
            // Replayed entries count only once a leader has confirmed them.
            if (replica.WhenServing.IsCompletedSuccessfully)
            {
                replica.Maintenance.RequestSnapshot(new(entry));
            }

            return null;
        }

        var source = _offered.Add(member, new SnapshotSource(replica.Log.Snapshots, newest, _ => replica.View.Damage.IsSuspected = true));
        using var own = files.Open(newest);
        var checksum = source.Read(own.Length - SnapshotFiles.ChecksumSize, SnapshotFiles.ChecksumSize);
        return new(newest.Last.Term.Value, newest.Last.Index.Value, source.Length, BinaryPrimitives.ReadUInt32LittleEndian(checksum));
    }

    private byte[]? Read(string member, long offset) => _offered.Find(member) is { } source
        ? source.Read(offset, (int)Math.Min(replica.Settings.Raft.Compaction.MaxChunkBytes, source.Length - offset))
        : null;

    internal sealed record Numbered(long Number);

    internal sealed record EventRange(
        [property: JsonPropertyName("Name")] string Topic, [property: JsonPropertyName("Number")] long First, int Count);
}

/// <summary>A member's snapshot. A size of 0 means that the member's own state is damaged.</summary>
internal sealed record SnapshotOffer(long Term, long Index, long Size, uint Checksum);

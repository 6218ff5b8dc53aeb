using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
using ActorCluster.Peers;
using ActorCluster.Snapshots;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Rebuilds an event file from its intact chunks and from other members' copies of the lost events. Members split events into files
/// differently, but encode them alike, so the rebuilt file must have the hash in its name. This works even if every member has damage.
/// It fails for stored batches, gaps and other bytes that no member can reproduce, which are left to <see cref="ChunkRepair"/>.
/// </summary>
internal sealed class EventFileRepair(SpareState spare, ISnapshotFolder folder, IPeerCalls peers, ILoggingAdapter logger)
{
    /// <summary>Returns no bytes unless this node has all these events.</summary>
    public static async Task<byte[]> EncodeAsync(IReplica log, SpareState spare, string topic, long first, int count)
    {
        var query = new EventsQuery(topic, new(first), count, int.MaxValue);
        var read = !spare.IsNeeded
            ? (EventsResult?)(await log.ReadAsync(query, Consistency.Local, CancellationToken.None)).Result
            : spare.Inspect(state => state.Get<EventStore>().Ask(query).Result);
        var found = read?.Events ?? [];
        var chunk = new RecordWriter();
        foreach (var each in found.Count == count ? found : [])
        {
            EventChunk.Write(chunk, each);
        }

        return chunk.Written.ToArray();
    }

    /// <summary>Rebuilds the event files among these, and removes them from the list.</summary>
    public async Task RepairAsync(List<BadFile> bad)
    {
        foreach (var file in bad.ToList())
        {
            if (file.Listed is { StoreName: null } events && await TryAsync(events))
            {
                logger.Warning("{0} was damaged, and is rebuilt.", file.Path);
                bad.Remove(file);
            }
        }
    }

    private async Task<bool> TryAsync(EventFile file)
    {
        var chunks = await spare.InspectOwnOrSpareAsync(state => (
            from topic in state.Get<EventStore>().AllTopics
            from chunk in topic.Log.Chunks
            where (chunk.Place?.File as EventFile)?.Name == file.Name
            orderby chunk.Place!.Value.Position
            select (topic.Name, Chunk: chunk)).ToList());
        if (chunks.Exists(each => each.Chunk.Batch is not null || each.Chunk.HasGaps))
        {
            return false;
        }

        using var part = new EventFilePart(folder, "repaired", ContentHash.Like(file));
        foreach (var (topic, chunk) in chunks)
        {
            if (!TryCopy(file, part, chunk.Place!.Value.Position) || await ContentAsync(topic, chunk) is not { } content)
            {
                return false;
            }

            part.AppendChunk(content);
        }

        return TryCopy(file, part, file.Length) && part.TryCompleteAs(file);
    }

    /// <summary>Copies the removed events up to a position, which no other member has.</summary>
    private bool TryCopy(EventFile file, EventFilePart part, long end)
    {
        if (part.Length < end && folder.Names().Contains(file.Name))
        {
            using var damaged = folder.Open(file.Name);
            var buffer = new byte[64 << 10];
            while (BadSectors.Read(damaged, part.Length, buffer).Count is > 0 and var count && part.Length < end)
            {
                part.Append(buffer.AsSpan(0, (int)Math.Min(count, end - part.Length)));
            }
        }

        return part.Length == end;
    }

    private async Task<byte[]?> ContentAsync(string topic, EventChunk chunk)
    {
        try
        {
            return chunk.Stored().ToArray();
        }
        catch (IOException)
        {
            var range = new UpkeepQuestions.EventRange(topic, chunk.First, (int)chunk.Count);
            var open = peers.Others.Select(member => peers.AskAsync(member, UpkeepQuestions.Events, range)).ToList();
            while (open.Count > 0)
            {
                var asked = await Task.WhenAny(open);
                open.Remove(asked);
                if ((await asked).Value is { } content && content.Length == chunk.Place!.Value.Length)
                {
                    return content;
                }
            }

            return null;
        }
    }
}

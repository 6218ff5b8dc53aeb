using System.Text.Json.Serialization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Records;
using ActorCluster.Peers;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Upkeep;

/// <summary>Offsets of a topic, and the last erasure that the asking member has applied.</summary>
internal sealed record WantedEvents([property: JsonPropertyName("Name")] string Topic, long First, long Last, long LastErasure);

/// <summary>
/// Frees the state from damaged event files that cannot be rebuilt byte for byte. Other members supply the events of the unreadable chunks,
/// which go to new files a few megabytes at a time. The next snapshot moves the rest. This works even if every member has damage.
/// </summary>
internal sealed class ChunkRepair(
    SpareState spare, IPeerCalls peers, LogMaintenance maintenance, LogActors actors, SnapshotSettings settings)
{
    /// <summary>Nothing more is fetched while so many bytes wait for a file. A snapshot would not file much fewer.</summary>
    private readonly long _maxUnfiledBytes = Math.Clamp(settings.Bytes, 512 << 10, 16 << 20);

    private long _unfiledBytes;
    private WantedEvents? _lastFetched;

    /// <summary>Returns no bytes if this node lacks the events, or may have erased some that the asking member still needs.</summary>
    public static async Task<byte[]> EncodeAsync(SpareState spare, WantedEvents wanted)
    {
        var (log, lastErasure) = await spare.InspectOwnOrSpareAsync(
            state => (state.Get<EventStore>().TopicOf(wanted.Topic).Log.Freeze(), Erasures.LastIndex(state.Store)));
        if (wanted.First < log.First || wanted.Last > log.Last || lastErasure < wanted.LastErasure)
        {
            return [];
        }

        List<Event> events = [.. log.Between(wanted.First, wanted.Last)];
        var reply = new RecordWriter();
        reply.Number(events.Count);
        reply.Bytes(EventChunk.Of(new(wanted.First, wanted.Last), 0, events).Content().Span);
        return lastErasure > wanted.LastErasure && events.Exists(each => each.IsErased) ? [] : reply.Written.ToArray();
    }

    /// <returns>The files from which the state no longer reads a damaged part.</returns>
    public async Task<List<BadFile>> RepairAsync(IEnumerable<BadFile> bad, CancellationToken stopping)
    {
        List<BadFile> repaired = [];
        foreach (var file in bad)
        {
            if (!await MakeRoomAsync(stopping))
            {
                break;
            }

            if (file.Listed is { StoreName: null } events && await TryAsync(events.Name, stopping))
            {
                repaired.Add(file);
            }
        }

        return repaired;
    }

    private static bool IsReadable(EventChunk chunk)
    {
        try
        {
            chunk.Stored();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<bool> TryAsync(string file, CancellationToken stopping)
    {
        var chunks = await spare.InspectOwnOrSpareAsync(state => (
            from topic in state.Get<EventStore>().AllTopics
            from chunk in topic.Log.Chunks
            where (chunk.Place?.File as EventFile)?.Name == file
            let first = Math.Max(topic.Log.First, chunk.First)
            select (Chunk: chunk, Wanted: new WantedEvents(topic.Name, first, chunk.Last, Erasures.LastIndex(state.Store)))).ToList());

        foreach (var (chunk, wanted) in chunks)
        {
            if (!IsReadable(chunk) && !(await MakeRoomAsync(stopping) && await TryFetchAsync(chunk, wanted)))
            {
                return false;
            }
        }

        return await spare.InspectOwnOrSpareAsync(state =>
        {
            chunks.ForEach(each => state.Get<EventStore>().Archive.Usage.Retire(each.Chunk.Place!.Value.File));
            return true;
        });
    }

    /// <returns>False if too many fetched events stay in memory, for example because the disk is full.</returns>
    private async Task<bool> MakeRoomAsync(CancellationToken stopping)
    {
        if (_unfiledBytes < _maxUnfiledBytes || _lastFetched is not { } last)
        {
            return true;
        }

        // A snapshot files the events first, even if it then fails over a missing file.
        await (spare.IsNeeded ? FileSpareEventsAsync(stopping) : maintenance.SnapshotAsync());
        var isInMemory = await spare.InspectOwnOrSpareAsync(state => state.Get<EventStore>().TopicOf(last.Topic).Log.Chunks
            .Any(chunk => chunk is { Place: null, Kept.Count: > 0 } && chunk.First <= last.Last && chunk.Last >= last.First));
        _unfiledBytes = isInMemory ? _unfiledBytes : 0;
        return !isInMemory;
    }

    /// <summary>A node without a state begins no snapshot, which would delete these files as unused.</summary>
    private async Task FileSpareEventsAsync(CancellationToken stopping)
    {
        var chunks = spare.Inspect(state => state.Get<EventStore>().Archive.InMemory());
        var request = new SnapshotMessage.FileEvents(chunks);
        var filed = await actors.Snapshots.Ask<SnapshotMessage.EventsFiled>(request, stopping);
        spare.Inspect(state =>
        {
            state.Get<EventStore>().Archive.Moved(filed.Places);
            return filed;
        });
    }

    private async Task<bool> TryFetchAsync(EventChunk damaged, WantedEvents wanted)
    {
        var open = peers.Others.Select(each => peers.AskAsync(each, UpkeepQuestions.KeptEvents, wanted)).ToList();
        while (open.Count > 0)
        {
            var asked = await Task.WhenAny(open);
            open.Remove(asked);
            if ((await asked).Value is not [_, ..] reply)
            {
                continue;
            }

            var reader = new CompactReader(reply);
            var events = new EventChunk(new(wanted.First, wanted.Last), 0, new(reader.Number(), 0), reader.Bytes()).Decode();
            if (await spare.InspectOwnOrSpareAsync(state => state.Get<EventStore>().TopicOf(wanted.Topic).Log.TryHeal(damaged, events)))
            {
                _unfiledBytes += reply.Length;
                _lastFetched = wanted;
                return true;
            }
        }

        return false;
    }
}

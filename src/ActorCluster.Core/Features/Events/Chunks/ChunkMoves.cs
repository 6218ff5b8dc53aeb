using System.Collections.Immutable;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>Puts written chunks in the place of those that they were made from. A topic goes on changing while they are written.</summary>
internal sealed class ChunkMoves(IReadOnlyDictionary<EventChunk, ChunkPlace> places)
{
    private readonly Dictionary<EventChunk, EventChunk> _byFirstSource = places.Keys.ToDictionary(each => SourcesOf(each)[0].Original);

    /// <summary>The chunks to write for one topic. Thinned neighbours are joined, so that the index shrinks with the events.</summary>
    /// <param name="chunks">All chunks of the topic.</param>
    /// <param name="mustMove">Whether a chunk is in memory, or in a file that is to go.</param>
    /// <param name="keepsBatches">False while a member may be unable to read a publisher's encoding.</param>
    public static IEnumerable<EventChunk> Plan(IEnumerable<EventChunk> chunks, Func<EventChunk, bool> mustMove, bool keepsBatches)
    {
        List<EventChunk> thinned = [];
        var bytes = 0L;
        foreach (var chunk in chunks)
        {
            var moves = mustMove(chunk) && !chunk.IsLost;
            if (thinned.Count > 0 && (!moves || !chunk.HasGaps || bytes + chunk.Bytes > EventChunk.FullBytes))
            {
                yield return EventChunk.Joining(thinned);
                thinned = [];
                bytes = 0;
            }

            if (moves && !chunk.HasGaps)
            {
                yield return chunk.Edits is null && (keepsBatches || chunk.Batch is null) ? chunk : EventChunk.Joining(chunk);
            }
            else if (moves && (chunk.Kept.Count > 0 || thinned.Count > 0))
            {
                thinned.Add(chunk);
                bytes += chunk.Bytes + (chunk.Kept.Count * EventLog.FrameBytes);
            }
        }

        if (thinned.Count > 0)
        {
            yield return EventChunk.Joining(thinned);
        }
    }

    /// <summary>Makes one chunk of each sequence of chunks without events.</summary>
    public static ImmutableList<EventChunk> JoinGaps(ImmutableList<EventChunk> chunks)
    {
        List<EventChunk> joined = [];
        foreach (var chunk in chunks)
        {
            if (chunk.Kept.Count == 0 && joined is [.., { Kept.Count: 0 } before])
            {
                joined[^1] = EventChunk.Of(new(before.First, chunk.Last), chunk.LastAtUnixMs, []);
            }
            else
            {
                joined.Add(chunk.Kept.Count == 0 ? EventChunk.Of(chunk.Range, chunk.LastAtUnixMs, []) : chunk);
            }
        }

        return [.. joined];
    }

    /// <param name="chunks">All chunks of a topic.</param>
    /// <param name="files">Is told of each change; null for a copy of the topic.</param>
    public ImmutableList<EventChunk> ApplyTo(ImmutableList<EventChunk> chunks, FileUsage? files)
    {
        var moved = chunks.ToBuilder();
        foreach (var (index, chunk) in chunks.Index())
        {
            if (!_byFirstSource.TryGetValue(chunk.Original, out var written))
            {
                continue;
            }

            var sources = SourcesOf(written);
            var current = chunks.GetRange(index, Math.Min(sources.Count, chunks.Count - index));
            if (current.Select(each => each.Original).SequenceEqual(sources.Select(each => each.Original)))
            {
                var at = index - (chunks.Count - moved.Count);
                moved.RemoveRange(at + 1, current.Count - 1);
                moved[at] = Replacement(written, current);
                current.ForEach(each => files?.Forget(each));
                files?.Use(moved[at]);
            }
        }

        return moved.ToImmutable();
    }

    private static IReadOnlyList<EventChunk> SourcesOf(EventChunk written) => written.Sources ?? [written];

    private EventChunk Replacement(EventChunk written, IReadOnlyList<EventChunk> current)
    {
        var filed = new EventChunk(written.Range, written.LastAtUnixMs, written.Kept, default, places[written]) { Batch = written.Batch };
        var changed = current.Zip(SourcesOf(written), (now, then) => (Now: now, Then: then)).Where(each => each.Now != each.Then).ToList();
        return changed.Count == 0 ? filed : filed.Edited(
            changed.SelectMany(each => each.Now.Erased.Except(each.Then.Erased)),
            changed.SelectMany(each => each.Now.Edits!.Dropped),
            EventChunk.Joining(current).Kept);
    }
}

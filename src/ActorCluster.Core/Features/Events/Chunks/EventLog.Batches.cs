using ActorCluster.Core.Events.Batches;

namespace ActorCluster.Core.Events.Chunks;

/// <content>Reads batches without decoding them, for a subscriber that does so itself.</content>
internal sealed partial class EventLog
{
    /// <summary>
    /// The whole, unchanged batches from an offset on, each as one <see cref="Event.IsBatch"/>. If none begins there, the result has
    /// single events. They end with their batch, so that the next read begins with a whole one.
    /// </summary>
    public List<Event> Slice(long from, EventsQuery query)
    {
        List<Event> batches = [];
        var maxEvents = query.MaxEvents;
        var room = query.MaxBytes;
        while (query.TakesBatch is { } takes && from <= Stable && FindChunk(from) is { Batch: PublishedForm form, Edits: null } chunk)
        {
            var isWhole = chunk.First == from && chunk.Last <= Stable && chunk.StoredLength <= room;
            if (!isWhole || !TryRead(chunk, static (_, each) => each.Stored(), out var stored) || !takes(stored))
            {
                maxEvents = (int)Math.Min(maxEvents, chunk.Last - from + 1);
                break;
            }

            batches.Add(new(new(chunk.Last), chunk.LastAtUnixMs, "", "", stored) { Trace = form.Trace, IsBatch = true });
            room -= stored.Length;
            from = chunk.Last + 1;
        }

        return batches.Count > 0 ? batches : Slice(from, maxEvents, query.MaxBytes, countsTexts: true);
    }
}

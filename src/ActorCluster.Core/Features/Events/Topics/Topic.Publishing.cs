using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Core.Events.Topics;

/// <content>How events enter the topic.</content>
internal sealed partial class Topic
{
    public Published Publish(Publish publish, long nowUnixMs)
    {
        if (publish.ExpectedVersions.Count > 0 && !Options.IndexByKey)
        {
            Configure(Options with { IndexByKey = true });
        }

        Keys.ServeWatchers(isTransactional: publish.Transaction is not null);
        if (publish is { Transaction: { } producer, Partition: { } target })
        {
            Transactions.Add(producer, target, publish.Events.Count);
        }

        Ids.Forget(nowUnixMs - Options.DuplicateWindowMs);
        var dueUnixMs = publish.DueAt(nowUnixMs);
        var bytesBefore = Log.Bytes;
        var published = publish.Events is RawBatch batch && dueUnixMs <= nowUnixMs && !Options.IndexByKey && AreNew(batch, nowUnixMs)
            ? PublishWhole(publish, batch, nowUnixMs)
            : PublishEach(publish, dueUnixMs, nowUnixMs);
        if (publish.Partition is { } partition)
        {
            Partitions.Produced(partition, new(publish.Events.Count, Log.Bytes - bytesBefore));
        }

        Retain(nowUnixMs);
        return published;
    }

    public long Append(NewEvent added, TraceContext? trace, long nowUnixMs)
    {
        Exists = true;
        Keys.ServeWatchers();
        var stored = added.StoredAt(Log.Last + 1, nowUnixMs, trace);
        Log.Append(stored);
        Keys.Appended(stored);
        Partitions.Times.Appended(new(Log.Last, Log.Last), added.Form?.UnixMs, nowUnixMs);
        Route(stored);
        store.Archive.CopiedBytes += trace is null ? 0 : trace.State.Length;
        store.Touch(this);
        return Log.Last;
    }

    private bool AreNew(RawBatch batch, long nowUnixMs)
    {
        HashSet<string> ids = [];
        return !batch.HasMessageIds
            || batch.All(each => each.MessageId == "" || (ids.Add(each.MessageId) && Known(each, nowUnixMs) is null));
    }

    /// <summary>Has the same effects as <see cref="PublishEach"/>, but decodes the events only if a feature needs them.</summary>
    private Published PublishWhole(Publish publish, RawBatch batch, long nowUnixMs)
    {
        var first = Log.Last + 1;
        Exists = true;
        Log.Append(batch, publish.Trace, nowUnixMs);
        Partitions.Times.Appended(new(first, Log.Last), batch.MaxUnixMs, nowUnixMs);
        var needsEvents = batch.HasMessageIds || Filtered.Length > 0 || (publish.Partition is null && Partitions.Count > 1);
        for (var i = 0; needsEvents && i < batch.Count; i++)
        {
            Route(batch[i].StoredAt(first + i, nowUnixMs, publish.Trace));
            Remember(publish, batch[i], first + i, nowUnixMs);
        }

        store.Touch(this);
        return new(new(first), new(Log.Last));
    }

    private Published PublishEach(Publish publish, long dueUnixMs, long nowUnixMs)
    {
        store.Archive.CopiedBytes += (publish.Events as RawBatch)?.UnpackedBytes ?? 0;
        var duplicates = 0;
        var offsets = new long[publish.Events.Count];
        for (var i = 0; i < offsets.Length; i++)
        {
            var added = publish.Events[i];
            if (Known(added, nowUnixMs) is { Offset: var known })
            {
                offsets[i] = known;
                duplicates++;
                continue;
            }

            offsets[i] = dueUnixMs > nowUnixMs
                ? Delay(publish with { Events = [added] }, dueUnixMs)
                : Append(added, publish.Trace, nowUnixMs);
            Remember(publish, added, offsets[i], nowUnixMs);
        }

        var published = new Published(new(offsets[0]), new(offsets[^1]));
        return duplicates == 0 ? published : published with { Duplicates = duplicates, Offsets = offsets };
    }

    private void Remember(Publish publish, NewEvent added, long offset, long nowUnixMs)
    {
        if (added.MessageId.Length > 0 && !(publish.IsAppliedOnce && DerivedMessageId.IsOf(publish.Topic, added.MessageId)))
        {
            var digest = publish.CommandDigest == 0 ? default : new EventDigest(EventDigest.Of(added), publish.CommandDigest);
            Ids.Add(new SeenId(added.MessageId, offset, nowUnixMs, digest));
        }
    }

    /// <summary>Gives a new event its partition, and lets groups pass it if their filters reject it.</summary>
    private void Route(Event stored)
    {
        Partitions.Appended(stored);
        var viewed = new FilteredEvent(stored);
        foreach (var group in Filtered)
        {
            group.Published(ref viewed);
        }
    }

    /// <returns>The offset of an event that has none yet.</returns>
    private long Delay(Publish single, long dueUnixMs)
    {
        Exists = true;
        Delayed.Add(single, dueUnixMs);
        store.Touch(this);
        return 0;
    }
}

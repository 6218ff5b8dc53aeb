using System.Text;
using static ActorCluster.Core.ActorStores.ActorRefusalReason;

namespace ActorCluster.Core.ActorStores;

/// <summary>Decides whether a change of an actor is applied. The actor is null before its first write.</summary>
internal static class ActorRules
{
    private const int MaxIdLength = 1024;

    public static ActorRefusal? CheckForm(ActorChange change) => change switch
    {
        { Id.Length: 0 or > MaxIdLength } => new(Invalid, $"a persistence ID has 1 to {MaxIdLength} characters, not {change.Id.Length}"),
        AppendEvents { Write: 0 } or SnapshotChange { Write: 0 } => new(Invalid, "a write needs a number that is not 0"),
        AppendEvents append when !IsInOrder(append) => new(Invalid, "sequence numbers begin at 1 and rise from first to last"),
        SaveSnapshotPart save when save.Part < 1 || save.Part > save.Head.Parts =>
            new(Invalid, $"a snapshot of {save.Head.Parts} parts has no part {save.Part}"),
        _ => null,
    };

    /// <summary>Whether it is a retry of the last change, or has nothing to delete.</summary>
    public static bool IsDone(StoredActor? actor, ActorChange change) => change switch
    {
        DeleteEvents or DeleteSnapshots when actor is null => true,
        DeleteEvents delete => Math.Min(delete.Through, actor.Marks.Highest) <= actor.Marks.DeletedThrough,
        AppendEvents append => append.Write == actor?.Marks.EventWrite,
        _ => ((SnapshotChange)change).Write == actor?.Marks.SnapshotWrite,
    };

    /// <summary>The first append may begin anywhere: the actor may have recovered from a snapshot in another store.</summary>
    public static ActorRefusal? CheckOrder(StoredActor? actor, ActorChange change) => (change, actor?.Marks ?? default) switch
    {
        (AppendEvents append, { Highest: > 0 and var highest }) when append.First - 1 > highest => new(
            Conflict,
            $"'{change.Id}' is at sequence number {highest} and cannot go on with {append.First}: this writer is ahead of the journal, "
            + $"as after a restore. If it has recovered from a newer snapshot (at {append.First - 1}) in another store, "
            + $"delete its snapshots after {highest} there. Then restart the actor"),
        (AppendEvents append, { Highest: > 0 and var highest }) when append.First - 1 != highest => new(
            Conflict,
            $"'{change.Id}' is at sequence number {highest} and cannot go on with {append.First}: this writer is stale and must recover"),
        (AppendEvents { Writer: not 0 } append, var marks) when append.Writer == marks.FormerWriter =>
            new(Conflict, $"another incarnation of '{change.Id}' has taken over: this writer is stale and must recover"),
        (SnapshotChange next, var marks) when next.Previous != marks.SnapshotWrite =>
            new(Conflict, $"another writer has changed the snapshots of '{change.Id}' meanwhile"),
        (SaveSnapshotPart { Part: > 1 } save, _) when (actor?.Unfinished?.Head, actor?.Unfinished?.Arrived) != (save.Head, save.Part - 1) =>
            new(Conflict, $"part {save.Part} of a snapshot of '{change.Id}' does not follow the part before it"),
        _ => null,
    };

    /// <summary>Events and snapshots count apart, so that an actor at its limit can save a snapshot and then delete its events.</summary>
    public static ActorRefusal? CheckSpace(StoredActor? actor, ActorChange change, ActorLimits limits, long totalBytes)
    {
        var (what, used, more) = change switch
        {
            AppendEvents append => ("events", actor?.EventBytes ?? 0, append.Events.Sum(SizeOf)),
            SaveSnapshotPart save => ("snapshots", actor?.SnapshotBytes ?? 0, save.Data.Length),
            _ => (null, 0, 0),
        };

        // A first part drops the unfinished snapshot.
        var freed = change is SaveSnapshotPart { Part: 1 } ? actor?.Unfinished?.Bytes ?? 0 : 0;
        (used, totalBytes) = (used - freed, totalBytes - freed);
        return what is null ? null
            : limits.MaxBytesPerId > 0 && used + more > limits.MaxBytesPerId
                ? Full($"the {what} of '{change.Id}'", used, "max-bytes-per-id", limits.MaxBytesPerId)
            : limits.QuotaBytes > 0 && totalBytes + more > limits.QuotaBytes
                ? Full("the events and snapshots of all actors", totalBytes, "quota-bytes", limits.QuotaBytes)
            : null;

        ActorRefusal Full(string subject, long bytes, string key, long limit) => new(
            NoSpace, $"{subject} take {bytes} bytes, and {more} more exceed actorcluster.actors.{key} = {limit}: delete some or raise it");
    }

    private static long SizeOf(NewActorEvent each) => each.Body.Length + each.Tags.Sum(static tag => Encoding.UTF8.GetByteCount(tag));

    private static bool IsInOrder(AppendEvents append)
    {
        var previous = append.First - 1;
        foreach (var each in append.Events)
        {
            if (each.SequenceNr <= previous)
            {
                return false;
            }

            previous = each.SequenceNr;
        }

        return append.First >= 1 && append.Last >= Math.Max(append.First, previous);
    }
}

namespace ActorCluster.Core.ActorStores;

/// <summary>Changes of several persistent actors. Each one is applied or refused by itself.</summary>
/// <param name="Store">A namespace of persistence IDs, tags and offsets.</param>
/// <param name="Changes">Applied in order.</param>
/// <param name="Limits">Those of the node that took the request: in the log they are the same for every member.</param>
internal sealed record ChangeActors(string Store, IReadOnlyList<ActorChange> Changes, ActorLimits Limits) : Operation;

/// <summary>0 means no limit.</summary>
/// <param name="QuotaBytes">For the events and snapshots of all stores.</param>
/// <param name="MaxBytesPerId">For the events of one persistence ID, and again for its snapshots.</param>
internal readonly record struct ActorLimits(long QuotaBytes, long MaxBytesPerId);

/// <param name="Id">The persistence ID.</param>
internal abstract record ActorChange(string Id);

/// <summary>Uses up the sequence numbers from first to last. Those without an event were rejected by the writer's journal.</summary>
/// <param name="Write">Random and not 0. A retry has the same.</param>
/// <param name="Writer">Names the incarnation of the actor; 0 if it has no name.</param>
internal sealed record AppendEvents(string Id, long Write, long Writer, long First, long Last, IReadOnlyList<NewActorEvent> Events)
    : ActorChange(Id);

internal readonly record struct NewActorEvent(long SequenceNr, IReadOnlyList<string> Tags, ReadOnlyMemory<byte> Body);

internal sealed record DeleteEvents(string Id, long Through) : ActorChange(Id);

/// <summary>Each change of an actor's snapshots names the one before it, so a request that arrives late undoes nothing.</summary>
internal abstract record SnapshotChange(string Id, long Write, long Previous) : ActorChange(Id);

/// <summary>Parts count from 1. With its last part a snapshot becomes visible, and replaces one of the same sequence number.</summary>
internal sealed record SaveSnapshotPart(string Id, long Write, long Previous, SnapshotHead Head, int Part, ReadOnlyMemory<byte> Data)
    : SnapshotChange(Id, Write, Previous);

/// <summary>Also drops the parts of an unfinished snapshot.</summary>
internal sealed record DeleteSnapshots(string Id, long Write, long Previous, SnapshotRange Range) : SnapshotChange(Id, Write, Previous);

/// <param name="Identity">Random: tells snapshots of the same sequence number and time apart.</param>
internal readonly record struct SnapshotHead(long Identity, long SequenceNr, long Ticks, int Parts);

/// <summary>All bounds are inclusive.</summary>
internal readonly record struct SnapshotRange(long MinSequenceNr, long MaxSequenceNr, long MinTicks, long MaxTicks)
{
    public bool Contains(SnapshotHead head) =>
        head.SequenceNr >= MinSequenceNr && head.SequenceNr <= MaxSequenceNr && head.Ticks >= MinTicks && head.Ticks <= MaxTicks;
}

/// <param name="Refusals">One for each change; null if it is applied.</param>
internal sealed record ActorsChanged(IReadOnlyList<ActorRefusal?> Refusals) : OperationResult;

internal sealed record ActorRefusal(ActorRefusalReason Reason, string Message);

internal enum ActorRefusalReason
{
    Invalid = 1,
    Conflict = 2,
    NoSpace = 3,
}

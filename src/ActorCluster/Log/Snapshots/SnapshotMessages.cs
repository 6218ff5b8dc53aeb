using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Store;
using Akka.Actor;
using Envelope = ActorCluster.Core.Raft.Envelope;

namespace ActorCluster.Snapshots;

/// <summary>What <see cref="SnapshotActor"/> is told, and what it says.</summary>
internal abstract record SnapshotMessage : INoSerializationVerificationNeeded
{
    private SnapshotMessage()
    {
    }

    /// <summary>Read the newest snapshot that is whole; answered with <see cref="Loaded"/>.</summary>
    /// <param name="OlderThan">Only those that are older than this one; null: any.</param>
    public sealed record LoadNewest(SnapshotId? OlderThan) : SnapshotMessage
    {
        /// <summary>Whether a snapshot counts although event files are missing or truncated.</summary>
        public bool AllowsLostEvents { get; init; }
    }

    /// <summary>The newest one that could be read.</summary>
    /// <param name="Info">What it is; null where there is none.</param>
    /// <param name="State">Its state, the receiver's own.</param>
    public sealed record Loaded(SnapshotInfo? Info, ReplicatedState? State) : SnapshotMessage
    {
        /// <summary>Why one could not be read that may well be whole.</summary>
        public Exception? ReadFailure { get; init; }
    }

    /// <summary>Read this snapshot; answered with <see cref="Loaded"/> or <see cref="NotLoaded"/>.</summary>
    public sealed record Load(SnapshotInfo Info) : SnapshotMessage;

    /// <param name="Info">The one that was asked for.</param>
    /// <param name="Cause">Why it cannot be read.</param>
    public sealed record NotLoaded(SnapshotInfo Info, Exception Cause) : SnapshotMessage;

    /// <summary>Begin to write this member's own snapshot. Whatever was begun before is given up.</summary>
    public sealed record Begin(SnapshotId Id, Configuration At) : SnapshotMessage
    {
        /// <summary>The files that the state refers to.</summary>
        public IReadOnlyList<EventFile> EventFiles { get; init; } = [];

        /// <summary>The store's files, which the receiver releases; null if the blocks hold the rows.</summary>
        public StoreCheckpoint? Checkpoint { get; init; }

        /// <inheritdoc cref="ReplicatedState.MayOfferRows"/>
        public bool MayOfferRows { get; init; }

        /// <summary>Why the store has no checkpoint, so that the snapshot fails.</summary>
        public IOException? Failure { get; init; }
    }

    /// <summary>Write these chunks into event files; answered with <see cref="EventsFiled"/>.</summary>
    public sealed record FileEvents(IReadOnlyList<EventChunk> Chunks) : SnapshotMessage
    {
        /// <summary>The entries that have brought the chunks. A chunk that the journal has in a segment need not be written.</summary>
        public IReadOnlyList<Entry> Entries { get; init; } = [];
    }

    /// <summary>Where the chunks are on the disk. Those that could not be written are missing.</summary>
    public sealed record EventsFiled(IReadOnlyDictionary<EventChunk, ChunkPlace> Places) : SnapshotMessage;

    /// <summary>Its next bytes; answered with <see cref="BlockWritten"/>.</summary>
    public sealed record Block(ReadOnlyMemory<byte> Bytes) : SnapshotMessage;

    public sealed record BlockWritten : SnapshotMessage;

    /// <summary>It has all its bytes; answered with <see cref="Ended"/>.</summary>
    public sealed record End : SnapshotMessage;

    /// <summary>It is not wanted any more; answered with <see cref="Ended"/>.</summary>
    /// <param name="Checkpoint">Of a snapshot whose <see cref="Begin"/> was not sent; the receiver releases it.</param>
    public sealed record GiveUp(StoreCheckpoint? Checkpoint = null) : SnapshotMessage;

    /// <summary>The snapshot is not written any more: it is on the disk, or it is given up.</summary>
    public sealed record Ended(bool IsWritten) : SnapshotMessage
    {
        /// <summary>It was given up on request, and the disk has not failed.</summary>
        public bool IsUnwanted { get; init; }
    }

    /// <summary>To the member: its own snapshot is on the disk, file and folder flushed.</summary>
    public sealed record Written(SnapshotInfo Info) : SnapshotMessage;

    /// <summary>Write a piece of a leader's snapshot; then <see cref="Stored"/> says <paramref name="Then"/>.</summary>
    /// <param name="Chunk">The piece.</param>
    /// <param name="Then">What the member sends once the piece is written: the next one comes no sooner.</param>
    public sealed record Store(StoreChunk Chunk, IReadOnlyList<Envelope> Then) : SnapshotMessage;

    /// <summary>A piece of a leader's snapshot is written, or could not be.</summary>
    public sealed record Stored(IReadOnlyList<Envelope> Then, Input.SnapshotSkipped? Skipped) : SnapshotMessage;

    /// <summary>All pieces of a leader's snapshot have come; or one could not be written, so that they shall come anew.</summary>
    public sealed record Received(SnapshotInfo Info, bool IsWhole) : SnapshotMessage
    {
        /// <summary>The snapshot as this member has stored it, with its own event files.</summary>
        public SnapshotInfo OnDisk { get; init; } = Info;

        /// <summary>Says how much room the transfer needs, if it was refused for that.</summary>
        public string? Shortage { get; init; }
    }

    /// <summary>
    /// Write a piece of the snapshot that repairs this node. The reply is the next offset, <see cref="NotLoaded"/>, or at the end
    /// <see cref="Loaded"/>, which has a state only for the final copy.
    /// </summary>
    public sealed record Fetched(StoreChunk Chunk, bool IsFinal) : SnapshotMessage;

    /// <summary>The repair no longer needs the files that it has fetched.</summary>
    public sealed record FetchEnded : SnapshotMessage;

    /// <summary>Delete what is not needed any more.</summary>
    /// <param name="Held">The newest snapshot whose last entry the journal holds: with it the member begins after a crash.</param>
    public sealed record Prune(SnapshotId Held) : SnapshotMessage;
}

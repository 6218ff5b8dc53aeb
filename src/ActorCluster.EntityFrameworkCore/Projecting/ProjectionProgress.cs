using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>What the database says of a projection at one moment. The properties concern only aggregates' tables.</summary>
/// <param name="Identity">Names the projection's lock; empty if the projection has never run.</param>
/// <param name="Owner">The fence, with an <see cref="OwnerTag"/>.</param>
/// <param name="Position">The offset of the last applied event.</param>
/// <param name="PublishedAtUnixMs">The publish time of that event; null if it is not known.</param>
internal sealed record ProjectionProgress(Guid Identity, Guid Owner, long Position, long? PublishedAtUnixMs)
{
    public static ProjectionProgress Start { get; } = new(Guid.Empty, Guid.Empty, Position: 0, PublishedAtUnixMs: null);

    /// <summary>The last erasure that the rows have followed; null for a projection's class that follows none.</summary>
    public long? Erasure { get; init; }

    /// <summary>The last erasure that an aggregate's table has followed and found in the topic's feed; null without one.</summary>
    public long? ListedErasure { get; init; }

    /// <summary>The tenant of the space's name whose rows these are; null in the default space.</summary>
    public long? Tenant { get; init; }

    /// <summary>Null unless rows may be outdated.</summary>
    public RowCheck? Check { get; init; }

    /// <summary>The number of parked streams.</summary>
    public int Parked { get; init; }

    /// <summary>
    /// Null unless the database has refused a row that was ahead of the position. Its conflict may be with a row that the events up to this
    /// offset still change, so the stream gets another attempt there.
    /// </summary>
    public long? UndecidedThrough { get; init; }

    /// <summary>Changes when an operator asks for a retry of the parked streams.</summary>
    public Guid RetryRequest { get; init; }

    /// <summary>The key's hash of one row that the table has written; null while it has none.</summary>
    public string? Witness { get; init; }

    /// <summary>A row was deleted for an event up to this offset. That matters only while the position is before it.</summary>
    public long DeletedThrough { get; init; }

    /// <summary>Whether the witness is gone, because something else has deleted the rows.</summary>
    public bool IsEmptied { get; init; }

    public ProjectionProgress After(Event last) =>
        this with { Position = last.Offset, PublishedAtUnixMs = last.At.ToUnixTimeMilliseconds() };
}

/// <summary>The phases of a check, in their order. The database stores these numbers.</summary>
internal enum CheckPhase
{
    /// <summary>Compares each row with its stream. The cursor is a key's hash.</summary>
    Rows = 1,

    /// <summary>Looks for streams without a row. The cursor is an offset.</summary>
    Events = 2,

    /// <summary>Only the rows that are marked as stale are left, and a last attempt at the parked streams.</summary>
    End = 3,
}

/// <summary>What a check has found so far. The database stores these numbers.</summary>
internal enum CheckFinding
{
    /// <summary>It has compared too few rows to tell.</summary>
    None = 0,

    /// <summary>A sample of the rows and streams was right, so the deployment has probably not changed them.</summary>
    RightSample = 1,

    WrongRow = 2,
}

/// <summary>How far the check of a table's rows has come. Another instance resumes it from here.</summary>
/// <param name="Phase">What it does.</param>
/// <param name="Cursor">Where the phase goes on; 0 at its start.</param>
/// <param name="IsUrgent">Whether rows are known to be wrong, so that it makes no pauses.</param>
internal sealed record RowCheck(CheckPhase Phase, long Cursor, bool IsUrgent)
{
    private const double ShareOfRows = 0.8;

    /// <summary>Changes with each step, so that a caller in another instance can tell a slow check from a stuck one.</summary>
    public Guid Step { get; init; }

    public CheckFinding Finding { get; init; }

    /// <summary>Whether nothing suggests that a row is wrong.</summary>
    public bool IsPrecaution => !IsUrgent && Finding == CheckFinding.RightSample;

    /// <summary>An estimate from 0 to 1.</summary>
    public double ShareDone(long position) => Phase switch
    {
        CheckPhase.Rows => ShareOfRows * unchecked((ulong)Cursor) / ulong.MaxValue,
        CheckPhase.Events => ShareOfRows + ((1 - ShareOfRows) * Math.Min(1, (double)Cursor / Math.Max(position, 1))),
        _ => 1,
    };
}

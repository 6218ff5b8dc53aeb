using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The module's counters, in one row.</summary>
internal sealed class Totals
{
    public Totals(IStoreReader store)
    {
        if (store.Get(WorkflowTables.Totals, []) is not { } row)
        {
            return;
        }

        var reader = new CompactReader(row);
        (LastNumber, Parked, Queued) = (reader.Number(), reader.Number(), reader.Number());
        (Purges, LastDroppedChange) = (reader.Number(), reader.Number());
        for (var i = 0; i < ByStatus.Length; i++)
        {
            ByStatus[i] = reader.Number();
        }

        if (!reader.IsAtEnd)
        {
            Blocked = reader.Number();
            WakeBlockedFrom = reader.OptionalText();
        }

        if (!reader.IsAtEnd)
        {
            LastTerm = reader.Number();
            LastOperationUnixMs = reader.Number();
        }

        Stalled = reader.IsAtEnd ? 0 : reader.Number();
    }

    /// <summary>Executions, leases, places in queues and changes take their numbers from this one sequence.</summary>
    public long LastNumber { get; private set; }

    public long Parked { get; set; }

    public long Queued { get; set; }

    public long Blocked { get; set; }

    /// <summary>Those of the blocked turns whose code waits for nothing durable.</summary>
    public long Stalled { get; set; }

    /// <summary>The first ID whose blocked turn a new worker has not been offered yet; null if it has been offered all.</summary>
    public string? WakeBlockedFrom { get; set; }

    /// <summary>The term of the last operation, for <see cref="Rules.Outages"/>.</summary>
    public long LastTerm { get; set; }

    public long LastOperationUnixMs { get; set; }

    public long Purges { get; set; }

    /// <summary>The latest purge that the feed no longer has.</summary>
    public long LastDroppedChange { get; set; }

    public long[] ByStatus { get; } = new long[(int)WorkflowStatus.Terminated + 1];

    public long NextNumber() => ++LastNumber;

    public void Save(IStore store)
    {
        var writer = new RecordWriter();
        writer.Expect(64);
        writer.Numbers(LastNumber, Parked, Queued, Purges, LastDroppedChange);
        writer.Numbers(ByStatus);
        if (Blocked > 0 || LastOperationUnixMs > 0)
        {
            writer.Number(Blocked);
            writer.OptionalText(Blocked > 0 ? WakeBlockedFrom : null);
        }

        if (LastOperationUnixMs > 0 || Stalled > 0)
        {
            writer.Numbers(LastTerm, LastOperationUnixMs);
        }

        if (Stalled > 0)
        {
            writer.Number(Stalled);
        }

        store.Put(WorkflowTables.Totals, [], writer.Written.Span);
    }
}

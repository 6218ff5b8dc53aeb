using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The tables of workflows. An ID is that of an instance or of an entity.</summary>
internal static class WorkflowTables
{
    /// <summary>ID → <see cref="Instance"/>.</summary>
    public static readonly Table Instances = new(144);

    /// <summary>ID and <see cref="PayloadSlot"/>, or the key of a work item → an event.</summary>
    public static readonly Table Payloads = new(145);

    /// <summary>ID and chunk number → events.</summary>
    public static readonly Table Histories = new(146);

    /// <summary>ID, lane and message number → an event.</summary>
    public static readonly Table Mailboxes = new(147);

    /// <summary>ID, execution and task → a work item.</summary>
    public static readonly Table Work = new(148);

    /// <summary>The empty key → <see cref="Rows.Totals"/>; a purge's ordinal → its place in the feed.</summary>
    public static readonly Table Totals = new(149);

    /// <summary>Queue and position → the key of a queued item. A flow key has only its first item here.</summary>
    public static readonly Table Queues = new(150);

    /// <summary>Number → the key of a leased item.</summary>
    public static readonly Table Leases = new(151);

    /// <summary>Worker's ID → <see cref="Worker"/>.</summary>
    public static readonly Table Workers = new(152);

    /// <summary>Due time and the key of a delayed item.</summary>
    public static readonly Table Timers = new(153);

    /// <summary>Lease, chunk and piece → the first events of a response that takes several entries.</summary>
    public static readonly Table Parts = new(154);

    /// <summary>Status, creation time and ID.</summary>
    public static readonly Table Listing = new(155);

    /// <summary>End time and ID.</summary>
    public static readonly Table Ended = new(156);

    /// <summary>Number of an instance's latest change → whether it was a purge, and the ID. Only written before log format 7.</summary>
    public static readonly Table Feed = new(157);

    /// <summary>The keys of parked items.</summary>
    public static readonly Table Parked = new(158);

    /// <summary>See <see cref="OpenFailures"/>.</summary>
    public static readonly Table Failures = new(163);

    /// <summary>ID → <see cref="Entity"/>.</summary>
    public static readonly Table Entities = new(159);

    /// <summary>Worker and lease of an activity's earlier attempt, which may still report → the key of the item.</summary>
    public static readonly Table Attempts = new(168);

    /// <summary>The key of a turn that waits for a worker with other code → one byte if the turn is stalled, and else nothing.</summary>
    public static readonly Table Blocked = new(169);

    /// <summary>The ID of an instance, and that of a descendant that has not ended. See <see cref="Rules.Descendants"/>.</summary>
    public static readonly Table Descendants = new(170);

    /// <summary>Queue and flow key → the state of a lane. See <see cref="Flow.KeyLanes"/>.</summary>
    public static readonly Table Lanes = new(171);

    /// <summary>Queue, flow key and number → the key of a queued item.</summary>
    public static readonly Table LaneItems = new(172);

    /// <summary>Kind and name → <see cref="Flow.FlowLimit"/>.</summary>
    public static readonly Table Limits = new(173);

    /// <summary>Kind, name and perhaps a flow key → <see cref="Flow.LimitUsage"/>.</summary>
    public static readonly Table LimitUsage = new(174);

    /// <summary>Due time and the key of a usage. Or time 0 and the key of a changed limit → the next usage to look at.</summary>
    public static readonly Table LimitTimers = new(175);

    /// <summary>Worker's ID → the limits that it has declared. See <see cref="Flow.Declarations"/>.</summary>
    public static readonly Table Declarations = new(166);

    /// <summary>Worker and lease → <see cref="Flow.Overrun"/>.</summary>
    public static readonly Table Overruns = new(167);

    /// <summary>ID, or a hash of purged IDs → the number of commits with derived IDs. See <see cref="Rules.CommitIds"/>.</summary>
    public static readonly Table CommitCounts = new(253);

    /// <summary>Worker's ID and activity → <see cref="Workflows.Circuits.WorkerCircuit"/>.</summary>
    public static readonly Table Circuits = new(216);

    /// <summary>The hash of a term, creation time and ID. See <see cref="InstanceIndex"/>.</summary>
    public static readonly Table Index = new(222);

    /// <summary>Due time and the ID of an instance that retention has spared. See <see cref="Rules.InstanceRetention"/>.</summary>
    public static readonly Table Spared = new(223);

    /// <summary>The empty key → how far retention has come.</summary>
    public static readonly Table Sweeps = new(238);

    /// <summary>Timeout and number → the keys of the waits that await a <see cref="Rules.SharedLooks">shared look</see>.</summary>
    public static readonly Table SharedLooks = new(191);

    /// <summary>The tables that can have inputs, results and errors.</summary>
    public static IEnumerable<Table> WithUsersData => [Instances, Payloads, Histories, Mailboxes, Work, Parts];

    /// <summary>Where an instance has had rows in those tables.</summary>
    public static IEnumerable<RowRange> RangesOf(string id)
    {
        // This also has the history from before a rewind, whose ID ends with the byte 1. No other ID has a control character.
        var first = System.Text.Encoding.UTF8.GetBytes(id);
        return WithUsersData.Select(table => table == Parts ? RowRange.All(table) : new(table, first, [.. first, 2]));
    }

    public static StoreKey KeyOf(WorkToken token) => KeyOf(token.Worker).Number(token.Lease);

    public static StoreKey KeyOf(string id) => new StoreKey().Text(id);

    public static StoreKey KeyOf(long number) => new StoreKey().Number(number);

    public static StoreKey KeyOf(string id, PayloadSlot slot) => KeyOf(id).Raw([(byte)slot]);
}

/// <summary>Values that may be large stand apart from the rows that change with every event.</summary>
internal enum PayloadSlot : byte
{
    Start,
    End,
    CustomStatus,
    EntityState,

    /// <summary>The tags name the numbers of the activities that have succeeded after a cancel had failed them.</summary>
    LateResults,
}

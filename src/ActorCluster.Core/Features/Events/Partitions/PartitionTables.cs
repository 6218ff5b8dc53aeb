using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>The tables behind Kafka's view of a topic. "Log offset" means an event's own offset in its topic.</summary>
internal static class PartitionTables
{
    /// <summary>Topic → the names of the spaces that it is spread over, with commas between them.</summary>
    public static readonly Table Spreads = new(186);

    /// <summary>Topic → base, number of partitions, first marked log offset.</summary>
    public static readonly Table Layouts = new(176);

    /// <summary>Topic, partition → first offset.</summary>
    public static readonly Table Starts = new(177);

    /// <summary>Topic, partition, offset → log offset, count, and from log format 7 on: kept records, their bytes, and the
    /// partition's bytes. A run without records has no row, unless it is the first or last.</summary>
    public static readonly Table Runs = new(178);

    /// <summary>Topic, block → highest timestamp.</summary>
    public static readonly Table TimeMarks = new(179);

    /// <summary>Group, topic, partition → offset, log offset, metadata.</summary>
    public static readonly Table Commits = new(180);
}

using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Links;

/// <summary>The tables that link commits with their causes and effects. They hold no keys, values or data of events.</summary>
internal static class LinkTables
{
    /// <summary>Number → <see cref="LinkedCommit"/>. The empty key → the last number.</summary>
    public static readonly Table Commits = new(139);

    /// <summary>Topic, page → the <see cref="PageLink"/>s of its offsets.</summary>
    public static readonly Table Pages = new(140);

    /// <summary>A key of <see cref="EventTables.Delayed"/> → commit.</summary>
    public static readonly Table Delayed = new(141);

    /// <summary>The ID of a workflow instance or a saga, <see cref="InstanceRole"/>, commit → nothing.</summary>
    public static readonly Table Instances = new(142);

    /// <summary>Topic → the lowest offset that may have a link. A topic without a row has no pages.</summary>
    public static readonly Table Topics = new(250);
}

/// <summary>How a workflow instance or a saga takes part in a commit. The numbers are stored.</summary>
internal enum InstanceRole : byte
{
    Started,
    Signaled,

    /// <summary>The workflow made the commit, which has events.</summary>
    Published,

    /// <summary>The workflow made the commit, which only writes keys.</summary>
    WroteKeys,
    SagaStarted,
}

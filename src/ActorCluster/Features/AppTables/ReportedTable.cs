using ActorCluster.Client.Messages;

namespace ActorCluster.AppTables;

/// <summary>A space in one incarnation, so that a later tenant of its name sees no earlier report.</summary>
/// <param name="Name">Null for the default space.</param>
/// <param name="Group">0 for the default space.</param>
internal sealed record TableSpace(string? Name, ulong Group)
{
    public static TableSpace Default { get; } = new(null, 0);
}

/// <summary>An application's report, and where it came from. It travels between nodes as JSON.</summary>
internal sealed record ReportedTable(TableSpace Space, string Topic, string Id, TableReport Report);

/// <summary>The last report of a table, with its age.</summary>
internal sealed record KnownTable(TableSpace Space, string Topic, string Id, TableReport Report, TimeSpan Age)
{
    /// <summary>An application reports every two seconds. This outlasts an election, and a quick restart.</summary>
    public static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(15);

    public TableState State { get; init; } = Words.Find<TableState>(Report.State)!.Value is var said
        && (said == TableState.Idle || Age < SilentAfter) ? said : TableState.Silent;

    public string Kind => Report.IsProjection ? "projection" : "table";

    public int Parked => Report.ParkedHashes?.Length ?? 0;

    /// <summary>The lag at the time of the report.</summary>
    public long Lag => Math.Max(0, Report.LastOffset - Report.Position);

    public bool IsStanding => State is TableState.Failing or TableState.Silent;

    /// <summary>A local table ends with its instance. Whether that should run is for its service to warn of.</summary>
    public bool IsGone => State == TableState.Silent && Report.Instance is not null;

    public bool NeedsAttention => IsStanding || Parked > 0;

    public bool IsParked(string key) => Report.ParkedHashes?.Contains(TableReport.HashOf(key)) == true;
}

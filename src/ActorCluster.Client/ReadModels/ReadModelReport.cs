namespace ActorCluster.Client;

/// <summary>How read models stand in the cluster.</summary>
/// <param name="ReadModels">One report for each read model and each node that declares it, ordered by both.</param>
/// <param name="Unreachable">The members that did not answer. With SQLite a change may not have reached them.</param>
public sealed record ReadModelReports(IReadOnlyList<ReadModelReport> ReadModels, IReadOnlyList<string> Unreachable);

/// <summary>How a read model stands at one node.</summary>
/// <param name="Name">The read model.</param>
/// <param name="Node">The node.</param>
/// <param name="State">starting, running, standby (another node writes PostgreSQL), rebuilding, paused or failed.</param>
public sealed record ReadModelReport(string Name, string Node, string State)
{
    /// <summary>topic, keys or sagas.</summary>
    public string Source { get; init; } = "";

    /// <summary>The topic, the prefix of the keys, or the definition of the sagas.</summary>
    public string From { get; init; } = "";

    /// <summary>sqlite or postgresql.</summary>
    public string Database { get; init; } = "";

    /// <summary>Its tables and views.</summary>
    public IReadOnlyList<string> Tables { get; init; } = [];

    /// <summary>How far the tables are: an offset for a topic, a revision for keys, an entry of the log for sagas.</summary>
    public long Position { get; init; }

    /// <summary>How far the source's last change is ahead of the position.</summary>
    public long Lag { get; init; }

    /// <summary>Null unless this node builds new tables.</summary>
    public RebuildProgress? Rebuild { get; init; }

    /// <summary>A hash of the declaration that this node has.</summary>
    public string Declaration { get; init; } = "";

    /// <summary>Another node has brought a newer declaration to PostgreSQL than this node has.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>How many events it has not taken.</summary>
    public long Skipped { get; init; }

    /// <summary>The last of them, and why; null if there is none.</summary>
    public string? LastSkipped { get; init; }

    /// <summary>Why it stands still; null if it does not.</summary>
    public string? Problem { get; init; }
}

/// <summary>How far new tables are.</summary>
/// <param name="Position">Their position; while keys or sagas are compared, how many are taken.</param>
/// <param name="Target">What it must reach.</param>
public sealed record RebuildProgress(long Position, long Target)
{
    /// <summary>From 0 to 100.</summary>
    public int Percent => Target == 0 ? 100 : (int)(100.0 * Position / Target);
}

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>A table or projection of one space, as an operator sees it. Any instance can serve it, because it reads the database.</summary>
internal interface IRunningProjection
{
    /// <summary>Whether this instance holds the projection's lock. Only that instance knows a failure's cause at once.</summary>
    bool IsOwner { get; }

    /// <summary>What the last check has found, about two seconds ago at most; null before the first one. It does no I/O.</summary>
    ProjectionStatus? Status { get; }

    /// <summary>A failing status without an identity and a position; null unless the database fails.</summary>
    ProjectionStatus? StatusWithoutDatabase { get; }

    /// <summary>Updates the status with the topic's end. It needs no database.</summary>
    Task ReadEndAsync(CancellationToken cancellation);

    /// <summary>Reads the status now. It takes no lock and writes nothing. Null if the projection has never run.</summary>
    Task<ProjectionStatus?> CheckAsync(CancellationToken cancellation);

    /// <summary>Starts a rebuild in the background. An aggregate's rows stay readable; a projection's tables are emptied first.</summary>
    Task RequestRebuildAsync(CancellationToken cancellation);

    /// <summary>Makes the running instance try all parked streams now. A projection has none.</summary>
    Task RetryParkedAsync(CancellationToken cancellation);
}

internal enum ProjectionState
{
    /// <summary>It follows its topic, and no row is known to be outdated, except those of parked streams.</summary>
    Following,

    /// <summary>It follows its topic, and brings outdated rows up to date in the background.</summary>
    Checking,

    /// <summary>It makes no progress. <see cref="ProjectionStatus.Error"/> has the cause.</summary>
    Failing,
}

/// <param name="Name">The key of its row, such as <c>table:Orders</c>, <c>table:Orders@acme</c> or a projection's name.</param>
/// <param name="Identity">Tells apart the databases that have a projection of this name.</param>
/// <param name="Topic">The source.</param>
/// <param name="IsAggregateTable">False for a projection's class.</param>
/// <param name="Position">The offset of the last event whose rows are committed.</param>
/// <param name="LastOffset">The topic's last offset at that time.</param>
/// <param name="State">What it does.</param>
/// <param name="Error">Null unless it fails.</param>
/// <param name="CheckProgress">The finished share of the running check or rebuild, from 0 to 1; null without one.</param>
/// <param name="Parked">The streams whose rows cannot be written; at most 1,000.</param>
internal sealed record ProjectionStatus(
    string Name, Guid Identity, string Topic, bool IsAggregateTable, long Position, long LastOffset, ProjectionState State, string? Error,
    double? CheckProgress, IReadOnlyList<ParkedStream> Parked);

/// <summary>A stream whose row is missing or outdated, because the stream cannot be loaded or stored.</summary>
/// <param name="Key">The stream's key.</param>
/// <param name="Error">The cause, such as "cannot be stored: …".</param>
internal sealed record ParkedStream(string Key, string Error)
{
    public string Describe(string topic) => $"stream '{Key}' of topic '{topic}' {Error}";
}

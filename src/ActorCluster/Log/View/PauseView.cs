using ActorCluster.Core.Spaces;

namespace ActorCluster.View;

/// <summary>What a replica knows of pauses; see <see cref="PauseTable"/>. Thread-safe.</summary>
/// <param name="own">The replica's view.</param>
/// <param name="cluster">That of the default space on this node.</param>
internal sealed class PauseView(NodeView own, NodeView cluster)
{
    /// <summary>Work stops once either log has the pause, and begins once neither has.</summary>
    public bool IsPaused => IsOrdered || IsRecorded;

    /// <summary>Whether the default log says that this space is paused.</summary>
    public bool IsOrdered => Covers(own.SpaceName ?? Space.Default);

    /// <summary>Whether the space's own log says so.</summary>
    public bool IsRecorded => own.Counts?.Pauses.IsOwnLogPaused == true;

    public bool IsClusterPaused => cluster.Counts?.Pauses.IsClusterPaused == true;

    /// <inheritdoc cref="PauseTable.Spaces"/>
    public IReadOnlyList<string> Spaces => cluster.Counts?.Pauses.Spaces ?? [];

    public bool Covers(string space) => cluster.Counts?.Pauses.Covers(space) == true;
}

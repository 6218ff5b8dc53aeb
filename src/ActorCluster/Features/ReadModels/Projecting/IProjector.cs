using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>How a read model makes tables of changes.</summary>
internal interface IProjector
{
    /// <summary>Hands <paramref name="commit"/> the work that makes the tables in an open transaction.</summary>
    void Create(ModelDatabase database, Action<Action> commit);

    /// <summary>Reads changes before the transaction, for which other read models may wait.</summary>
    /// <param name="changes">The next ones.</param>
    /// <param name="database">Where the tables are.</param>
    /// <param name="commit">Is called once, and writes what it is handed.</param>
    void Project(IReadOnlyList<Change> changes, ModelDatabase database, Action<ProjectedChanges> commit);
}

/// <summary>What changes make of the tables.</summary>
/// <param name="Write">Writes it, in an open transaction.</param>
/// <param name="Skipped">The changes that do not fit, and why; complete once they are written.</param>
internal sealed record ProjectedChanges(Action Write, IReadOnlyList<(Change Change, string Reason)> Skipped);

/// <summary>A read model cannot take a change, or cannot make its tables.</summary>
/// <param name="index">How many changes of the batch may be tried without it.</param>
/// <param name="change">That change; null if none is to blame.</param>
/// <param name="reason">Why, on one line.</param>
/// <param name="cause">What was thrown.</param>
internal sealed class ProjectionFailedException(int index, Change? change, string reason, Exception? cause) : Exception(reason, cause)
{
    public int Index => index;

    public Change? Change { get; } = change;

    /// <summary>The changes among which the cause is.</summary>
    public IReadOnlyList<Change> Suspects { get; private init; } = change is null ? [] : [change];

    /// <summary>A failure that names none of the changes: half as many are tried then.</summary>
    public static ProjectionFailedException Among(IReadOnlyList<Change> changes, string reason, Exception cause) =>
        new(changes.Count / 2, changes[0], reason, cause) { Suspects = changes };
}

/// <summary>A read model cannot go on for now.</summary>
internal sealed class ProjectionException(string message, Exception? cause) : Exception(message, cause);

/// <summary>The tables were swapped, paused or written by another node: nothing of this transaction is kept.</summary>
internal sealed class TablesMovedException() : Exception("the tables of the read model have changed");

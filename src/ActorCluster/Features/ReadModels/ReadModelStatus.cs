using ActorCluster.Core.Events;

namespace ActorCluster.ReadModels;

/// <summary>How a read model of a node stands.</summary>
/// <param name="Name">The read model.</param>
/// <param name="Topic">The topic that it follows; empty if it follows keys or sagas.</param>
/// <param name="Position">The last event that it has taken; a revision for keys, an entry of the log for sagas.</param>
internal sealed record ReadModelStatus(string Name, string Topic, Offset Position)
{
    /// <summary>How many events it could not read, and has skipped.</summary>
    public long Skipped { get; init; }

    /// <summary>The last of them, and why; null: there is none.</summary>
    public string? LastSkipped { get; init; }

    /// <summary>Why it stands still, and at which event; null: it goes on.</summary>
    public string? Problem { get; init; }
}

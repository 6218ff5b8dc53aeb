using System.Diagnostics;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits.Batching;

/// <summary>The state that one commit decides on.</summary>
/// <param name="Calls">Reach only the incarnation from which the stream was loaded.</param>
/// <param name="Stream">The loaded state. In a batch, it also has the events of the earlier commits of this round.</param>
internal sealed record Basis(ClusterCalls Calls, FoldedStream Stream)
{
    /// <summary>The append of the last of those events; null if there are none.</summary>
    public Task<AppendResult>? Predecessor { get; init; }

    /// <summary>An object with that state for this commit alone, if the load has left one.</summary>
    public object? State { get; init; }

    /// <summary>Whether the state is from <see cref="UnreadStates"/>, so that only an append can confirm it.</summary>
    public bool IsUnread { get; init; }

    /// <summary>The request ID of the commit's first update of the stream, and whether the state has it; null without an ID.</summary>
    public (string Id, bool IsKnown)? Request { get; init; }

    /// <summary>Whether the batch waits for a decision that does not complete synchronously.</summary>
    public bool AwaitsDecision { get; init; }
}

/// <summary>The events that one commit has decided on, at the version that it saw. The task tells what became of them.</summary>
internal sealed class Proposal(P.PublishRequest request, CancellationToken cancellation)
    : TaskCompletionSource<AppendResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public P.PublishRequest Request => request;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The caller's.</summary>
    public Activity? Activity { get; } = Activity.Current;

    /// <summary>Whether the application has given message IDs. The topic may then drop the events as duplicates.</summary>
    public required bool HasOwnIds { get; init; }

    /// <summary>Whether the events need a request of their own. No commit can build on them before they are stored.</summary>
    public required bool IsAlone { get; init; }

    /// <summary>The state for the next commit and for the cache; null if the round ends here.</summary>
    public FoldedStream? After { get; init; }
}

internal enum AppendOutcome
{
    Appended,

    /// <summary>The stream has an event with one of the application's message IDs, from this call or from another.</summary>
    Repeated,

    /// <summary>Nothing was appended, because the stream is not as the commit saw it.</summary>
    Overtaken,

    Failed,
}

/// <param name="Outcome">What became of the events.</param>
/// <param name="Cause">The failure or the conflict, if the cluster has reported one.</param>
internal readonly record struct AppendResult(AppendOutcome Outcome, Exception? Cause = null)
{
    /// <summary>The offset of the proposal's last event; 0 unless that is the last one that a request has just appended.</summary>
    public long LastOffset { get; init; }
}

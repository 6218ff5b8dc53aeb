namespace ActorCluster.Workflows.Replay;

/// <summary>A history that the code does not match.</summary>
/// <param name="InstanceId">The instance.</param>
/// <param name="Workflow">Its workflow's name.</param>
/// <param name="Reason">The first difference.</param>
public sealed record ReplayMismatch(string InstanceId, string Workflow, string Reason);

/// <summary>The code does not match some of the replayed histories, or there was no history to replay.</summary>
public sealed class WorkflowReplayException : Exception
{
    private const int MaxShown = 10;

    internal WorkflowReplayException(IReadOnlyList<ReplayMismatch> mismatches, int replayed)
        : base(MessageOf(mismatches, replayed)) => Mismatches = mismatches;

    /// <summary>All histories that do not match. The message has the first ten.</summary>
    public IReadOnlyList<ReplayMismatch> Mismatches { get; }

    private static string MessageOf(IReadOnlyList<ReplayMismatch> mismatches, int replayed) => replayed == 0
        ? "there was no history to replay: export instances that have begun to run"
        : $"the code does not match {mismatches.Count} of {replayed} histories:"
            + string.Concat(mismatches.Take(MaxShown).Select(each => $"\n{each.Workflow} '{each.InstanceId}': {each.Reason}"));
}

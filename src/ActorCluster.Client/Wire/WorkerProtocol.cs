namespace ActorCluster.Client.Wire;

/// <summary>The names that a workflow worker and a node share beside workers.proto.</summary>
internal static class WorkerProtocol
{
    public const string Service = "actorcluster.workflows.Workers";
    public const string ReportWork = nameof(ReportWork);
    public const string CompleteWork = nameof(CompleteWork);
    public const int MaxCompletions = 256;
    public const int MaxStalls = 100;

    /// <summary>The header of <c>GetWorkItems</c> that asks for notes, and the property of a turn that holds its note.</summary>
    public const string TurnNote = "actorcluster-turn-note";

    /// <summary>On <c>GetWorkItems</c>: the worker has no later version. The value is "v" and the percent-encoded version.</summary>
    public const string NewestVersionHeader = "actorcluster-newest-version";

    /// <summary>On <c>GetWorkItems</c>: the limits that the worker declares, as JSON.</summary>
    public const string LimitsHeader = "actorcluster-limits";

    /// <summary>On <c>GetWorkItems</c>: a JSON object with a <see cref="BreakerDeclaration"/> for each guarded activity.</summary>
    public const string BreakersHeader = "actorcluster-breakers";

    /// <summary>On <c>GetWorkItems</c>: the <see cref="Messages.WorkerIdentity"/> of a named service's worker, as JSON.</summary>
    public const string ServiceHeader = "actorcluster-service";

    /// <summary>A property of a turn, and a tag of an activity: names the rules under which its instance began. Absent for 0.</summary>
    public const string Defaults = "actorcluster-defaults";

    /// <summary>On <c>GetWorkItems</c>: the worker reports when it stops, so the node need not infer that from the stream's end.</summary>
    public const string ReportsHeader = "actorcluster-reports-work";

    /// <summary>A property of a turn whose new events have the notice of a cancel from before the upgrade to release 0.9.</summary>
    public const string EarlierCancel = "actorcluster-earlier-cancel";

    /// <summary>A property of a turn: the numbers of the waits for a state at which it must look, if they are still open.</summary>
    public const string DueLooks = "actorcluster-due-looks";

    /// <summary>
    /// A property beside <see cref="DueLooks"/>, by the numbers of the waits that have tickets. "7:3 8:3 9:2" asks to test the states after
    /// version 3 for the wait itself, whose ticket is 7, and offers two waits of other turns for the same stream.
    /// </summary>
    public const string SeenVersions = "actorcluster-seen-versions";

    /// <summary>A tag of a step that a refusal fails, and then a property of its failure: its base classes, between spaces.</summary>
    public const string BaseClasses = "actorcluster.base-classes";

    /// <summary>
    /// The name of an action that reports a look, under the number of its wait. The tag <c>actorcluster.seen-version</c> has the stream's
    /// version. The input is the wait's result, or none if the condition is not met.
    /// </summary>
    public const string Look = "actorcluster.look";

    /// <summary>A tag of a look that fails its wait: the error type. The input is the message.</summary>
    public const string LookError = "actorcluster.error";
}

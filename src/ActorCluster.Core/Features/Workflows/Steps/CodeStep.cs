using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows.Steps;

internal enum StepKind
{
    Activity,

    /// <summary>A commit, with or without a decision.</summary>
    Commit,
    Child,
    Timer,

    /// <summary>A wait for a stream's state.</summary>
    Wait,

    /// <summary>A signal that the instance has received.</summary>
    Signal,

    /// <summary>A signal that it has sent, to an instance or an entity.</summary>
    Send,
    Entity,
    Lock,

    /// <summary>The instance asks an operator, or an operator has changed it.</summary>
    Operator,

    /// <summary>A message between the worker and the cluster, which the workflow's code does not mention.</summary>
    Own,
}

internal enum StepOutcome
{
    Waiting,
    Retrying,
    Completed,
    Failed,

    /// <summary>A decision has thrown a refusal, or a canceled scope has not let the step begin.</summary>
    Refused,
    Skipped,
    Canceled,
    TimedOut,

    /// <summary>The instance has ended, or its code has gone on, without the result.</summary>
    Abandoned,
}

/// <summary>An action of a history with its result, or an event that needs none.</summary>
internal sealed record StepAttempt(WorkflowEvent Call, WorkflowEvent? Result = null)
{
    /// <summary>The timer after its failure; null if there is none, or if it may be a step of its own.</summary>
    public WorkflowEvent? Pause { get; init; }

    public bool IsSkipped => Result is { } result
        && (result.Tag(WorkflowTags.Skipped) != "" || result.Failure?.Type == WorkflowFailure.SkippedType
            || (Call.Name == WorkflowNames.Stuck && result.Data == "\"skip\""));
}

/// <summary>One step of a workflow as its code has it: a call with all its attempts, under the code's name for it.</summary>
/// <param name="attempts">The oldest first; at least one.</param>
internal sealed class CodeStep(List<StepAttempt> attempts)
{
    private const string OwnPrefix = "actorcluster.";
    private const string UpdatePrefix = "update ";
    private const string RefusalType = "refused";

    public List<StepAttempt> Attempts => attempts;

    public StepAttempt Last => Attempts[^1];

    public WorkflowEvent Call => Last.Call;

    /// <summary>Empty unless it is a commit. Read it only when the step has all its attempts.</summary>
    public CommitContent Commit => field ??= CommitContent.Of(Call.Name == WorkflowNames.Commit ? Call.Data : null);

    public bool IsCompensation => Call.Tag(WorkflowTags.Undoes) != "";

    public StepKind Kind => Call switch
    {
        { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit } => StepKind.Commit,
        { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Stuck } => StepKind.Operator,
        { Kind: WorkflowEventKind.ActivityScheduled } => StateWaits.StreamOf(Call) is null ? StepKind.Activity : StepKind.Wait,
        { Kind: WorkflowEventKind.ChildStarted } => StepKind.Child,
        { Kind: WorkflowEventKind.TimerCreated } => StepKind.Timer,
        { Kind: WorkflowEventKind.EventRaised, Name: WorkflowNames.Cancel } => StepKind.Operator,
        { Kind: WorkflowEventKind.EventSent } when WorkflowNames.IsRefusal(Call.Name) => StepKind.Activity,
        { Kind: WorkflowEventKind.EventRaised or WorkflowEventKind.EventSent, Name: { } name }
            when name.StartsWith(OwnPrefix, StringComparison.Ordinal) => StepKind.Own,
        { Kind: WorkflowEventKind.EventRaised } => StepKind.Signal,
        { Kind: WorkflowEventKind.EventSent or WorkflowEventKind.EntitySignaled } => StepKind.Send,
        { Kind: WorkflowEventKind.EntityCalled } => StepKind.Entity,
        { Kind: WorkflowEventKind.LockRequested or WorkflowEventKind.LockReleased } => StepKind.Lock,
        { Kind: WorkflowEventKind.Terminated or WorkflowEventKind.Suspended or WorkflowEventKind.Resumed or WorkflowEventKind.Rewound } =>
            StepKind.Operator,
        _ => StepKind.Own,
    };

    public string Name => Kind switch
    {
        StepKind.Commit => NameOfCommit(),
        StepKind.Timer => "timer",
        StepKind.Wait => $"wait for {Stream!.Topic} {Stream.Key}",
        StepKind.Lock => Call.Kind == WorkflowEventKind.LockRequested ? "lock" : "unlock",
        _ => Call switch
        {
            { Name: WorkflowNames.Stuck } => "ask an operator",
            { Name: WorkflowNames.Cancel } => "cancel",
            { Kind: WorkflowEventKind.Terminated } => "terminate",
            { Kind: WorkflowEventKind.Suspended } => "suspend",
            { Kind: WorkflowEventKind.Resumed } => "resume",
            { Kind: WorkflowEventKind.Rewound } => "rewind",
            { Name: { } name } => IsRefusal ? name[WorkflowNames.RefusedPrefix.Length..] : name,
            _ => $"{Call.Kind}",
        },
    };

    /// <summary>The stream that it waits for, or the only one that it commits to; otherwise null.</summary>
    public AwaitedStream? Stream =>
        StateWaits.StreamOf(Call) ?? (Commit.Streams is [var (topic, key)] ? new AwaitedStream(topic, key) : null);

    /// <summary>Whether a result follows the call.</summary>
    public bool AwaitsResult => Call.Kind is WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted
        or WorkflowEventKind.TimerCreated or WorkflowEventKind.EntityCalled or WorkflowEventKind.LockRequested;

    private bool IsRefusal => Call.Kind == WorkflowEventKind.EventSent && WorkflowNames.IsRefusal(Call.Name);

    public StepOutcome OutcomeIn(bool hasEnded) => Last.Result switch
    {
        _ when !AwaitsResult => IsRefusal ? StepOutcome.Refused : StepOutcome.Completed,
        _ when Last.IsSkipped => StepOutcome.Skipped,
        null when hasEnded => StepOutcome.Abandoned,
        null => Attempts.Count > 1 ? StepOutcome.Retrying : StepOutcome.Waiting,
        { Failure.Type: RefusalType } => StepOutcome.Refused,
        { Failure.Type: WorkflowFailure.CanceledType } => StepOutcome.Canceled,
        { Failure: not null } => Last.Pause is not null && !hasEnded ? StepOutcome.Retrying : StepOutcome.Failed,
        { Data: StateWaits.TimedOut } when Kind == StepKind.Wait => StepOutcome.TimedOut,
        { Data: StateWaits.Withdrawn } when Kind == StepKind.Wait => StepOutcome.Abandoned,
        _ => StepOutcome.Completed,
    };

    /// <summary>The worker names an update by its topic, and in old instances also by its key's hash.</summary>
    private string NameOfCommit()
    {
        var name = Call.Tag(WorkflowTags.CommitName);
        if (name.StartsWith(UpdatePrefix, StringComparison.Ordinal) && Stream is { } stream
            && name[UpdatePrefix.Length..].Split(" #")[0] == stream.Topic)
        {
            return $"{UpdatePrefix}{stream.Topic} {stream.Key}";
        }

        return name == "" ? "commit" : name;
    }
}

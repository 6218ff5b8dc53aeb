namespace ActorCluster.Core.Workflows.Steps;

/// <summary>
/// Turns a history into the steps of its code. The SDKs retry in the workflow's code, so a history has no attempts. As in
/// <see cref="Reading.OpenSteps"/>, a call with the name and input of a failed one counts as its next attempt, and a timer in the turn of
/// a failure as the pause before that. A commit that decides again has another input, so its name and streams count instead.
/// <code>
/// schedule 0 "pay", fail 0, timer 1, fired 1, schedule 2 "pay", complete 2   →   one step "pay" with two attempts
/// schedule 0 "pay", fail 0, timer 1                                         →   "pay" has failed; the timer may be a catch block's
/// </code>
/// </summary>
internal sealed class HistorySteps
{
    private readonly List<CodeStep> _steps = [];
    private readonly HashSet<CodeStep> _pauses = [];
    private readonly Dictionary<string, CodeStep> _open = [];
    private readonly Dictionary<Signature, Queue<CodeStep>> _failed = [];
    private readonly Dictionary<CodeStep, CodeStep> _timerAfter = [];
    private readonly List<CodeStep> _failedInTurn = [];

    private HistorySteps()
    {
    }

    /// <summary>In the order of their first attempts.</summary>
    public static List<CodeStep> Of(IEnumerable<WorkflowEvent> history)
    {
        var reader = new HistorySteps();
        foreach (var item in history)
        {
            reader.Read(item);
        }

        // After several failures in a row, a timer that still runs is the pause before one more attempt.
        foreach (var step in reader._timerAfter.Where(each => each.Key.Attempts.Count > 1 && each.Value.Last.Result is null).ToList())
        {
            reader.TakePause(step.Key);
        }

        return reader._steps.FindAll(step => !reader._pauses.Contains(step));
    }

    private static string IdOf(WorkflowEvent item) => item.RequestId ?? $"{item.TaskId}";

    /// <summary>Each attempt at a child may have another ID.</summary>
    private static Signature SignatureOf(WorkflowEvent call) => call switch
    {
        { Name: WorkflowNames.Commit } =>
            new(call.Kind, call.Name, call.Tag(WorkflowTags.CommitName), string.Concat(CommitContent.Of(call.Data).Streams)),
        _ => new(call.Kind, call.Name, call.Data, call.Kind == WorkflowEventKind.ChildStarted ? null : call.Target),
    };

    private void Read(WorkflowEvent item)
    {
        switch (item.Kind)
        {
            case WorkflowEventKind.TurnStarted:
                _failedInTurn.Clear();
                break;
            case WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed or WorkflowEventKind.ChildCompleted
                or WorkflowEventKind.ChildFailed or WorkflowEventKind.TimerFired or WorkflowEventKind.EntityCompleted
                or WorkflowEventKind.EntityFailed or WorkflowEventKind.LockGranted:
                End(item);
                break;
            case not (WorkflowEventKind.Started or WorkflowEventKind.Ended):
                Begin(item);
                break;
        }
    }

    private void Begin(WorkflowEvent call)
    {
        if (_failed.Count > 0 && _failed.GetValueOrDefault(SignatureOf(call)) is { } failed && failed.TryDequeue(out var step))
        {
            TakePause(step);
            _failedInTurn.Remove(step);
            step.Attempts.Add(new(call));
        }
        else
        {
            step = new([new(call)]);
            _steps.Add(step);
        }

        if (step.AwaitsResult)
        {
            _open[IdOf(call)] = step;
        }

        if (call.Kind == WorkflowEventKind.TimerCreated && _failedInTurn is [var first, ..])
        {
            _failedInTurn.RemoveAt(0);
            _timerAfter[first] = step;
        }
    }

    private void End(WorkflowEvent result)
    {
        if (!_open.Remove(IdOf(result), out var step))
        {
            return;
        }

        step.Attempts[^1] = step.Last with { Result = result };
        if (step.OutcomeIn(hasEnded: false) == StepOutcome.Failed)
        {
            var signature = SignatureOf(step.Call);
            _failed.TryAdd(signature, []);
            _failed[signature].Enqueue(step);
            _failedInTurn.Add(step);
        }
    }

    private void TakePause(CodeStep step)
    {
        if (_timerAfter.Remove(step, out var timer))
        {
            _pauses.Add(timer);
            step.Attempts[^1] = step.Last with { Pause = timer.Call };
        }
    }

    private readonly record struct Signature(WorkflowEventKind Kind, string? Name, string? Input, string? Target);
}

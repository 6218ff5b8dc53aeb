using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;

namespace ActorCluster.Workflows;

/// <summary>
/// The problems of workflows and the ages of their work, for status and metrics. Only histories show which instances keep retrying, so
/// each poll reads one more page of the running instances. Any thread may read; one thread polls.
/// </summary>
/// <param name="service">The node's workflows.</param>
/// <param name="held">Is polled with the rest.</param>
/// <param name="appliedIndex">The last entry in this node's state.</param>
/// <param name="time">Paces the scan.</param>
internal sealed class WorkflowHealth(WorkflowService service, HeldCalls held, Func<long> appliedIndex, TimeProvider time)
{
    /// <summary>The pause after a page is this many times as long as its read, so that the scan takes 2% of a core.</summary>
    private const int PausePerRead = 50;
    private const int MaxNamesShown = 3;

    /// <summary>Longer than the restart of a worker.</summary>
    private static readonly TimeSpan UnservedWarningAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan QueueWarningAfter = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan OverrunWarningAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private static readonly WorkflowsQuery FirstPage = new(Limit: 1000)
    {
        Statuses = WorkflowStatuses.Running,
        Waits = WaitDepth.ForList,
        Problems = [WaitProblem.Retrying, WaitProblem.Deadlock],
    };

    private volatile WorkAges _ages = new([], [], 0, 0);
    private volatile int _retrying;
    private volatile int _deadlocked;
    private long _agesIndex;
    private Scan _scan = new(Index: 0, Next: null);
    private long _scanDueMs;

    public WorkAges Ages => _ages;

    public HeldCalls Held => held;

    public TimeSpan AgeOf(long sinceUnixMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, service.Time.GetUtcNow().ToUnixTimeMilliseconds() - sinceUnixMs));

    public long CountOf(WaitProblem problem) => problem switch
    {
        WaitProblem.Parked => _ages.Parked,
        WaitProblem.Mismatch => _ages.Mismatched,
        WaitProblem.Stalled => _ages.Stalled,
        WaitProblem.Failed => _ages.Failed,
        WaitProblem.Unserved => _ages.Queues.Count(each => each.IsUnserved),
        WaitProblem.Deadlock => _deadlocked,
        _ => _retrying,
    };

    /// <summary>Reads nothing while the state stays the same.</summary>
    public async Task PollAsync(CancellationToken cancellation)
    {
        var index = appliedIndex();
        if (index != _agesIndex)
        {
            _ages = await service.AskAsync<WorkAges>(new WorkAgesQuery(), Consistency.Local, cancellation);
            await held.ReadAsync(cancellation);
            _agesIndex = index;
        }

        if ((_scan.Next is not null || index != _scan.Index) && time.NowMs >= _scanDueMs)
        {
            await ScanAsync(_scan.Next is null ? new(index, Next: null) : _scan);
        }

        held.Publish();
    }

    /// <param name="showsNames">Whether the warnings may have the names of workflows and activities.</param>
    public IEnumerable<Concern> Warnings(bool showsNames = true)
    {
        var ages = _ages;
        if (ages.Parked > 0)
        {
            var parked = PlainText.Count(ages.Parked, "item of a workflow is", "items of workflows are");
            yield return new($"{parked} parked: see 'actorcluster workflow parked'", "workers") { Kind = Words.Of(WaitProblem.Parked) };
        }

        foreach (var warning in WarningsOfLimits(ages, showsNames))
        {
            yield return warning;
        }

        if (ages.Mismatched > 0)
        {
            var waiting = PlainText.Count(ages.Mismatched, "workflow instance waits", "workflow instances wait");
            yield return Listed($"{waiting} for code that matches the history, such as a rollback", WaitProblem.Mismatch);
        }

        if (ages.Stalled > 0)
        {
            var stalled = PlainText.Count(ages.Stalled, "workflow instance is", "workflow instances are");
            yield return Listed($"{stalled} stalled by a mistake in the code, such as a task that is not durable", WaitProblem.Stalled);
        }

        if (ages.Failed > 0)
        {
            var failed = PlainText.Count(ages.Failed, "failed workflow instance waits", "failed workflow instances wait");
            yield return Listed($"{failed} to be rewound, dismissed or purged", WaitProblem.Failed);
        }

        if (Older(ages, isUnserved: true, UnservedWarningAfter, showsNames) is { } unserved)
        {
            yield return Listed($"no connected worker offers {unserved}", WaitProblem.Unserved);
        }

        if (Older(ages, isUnserved: false, QueueWarningAfter, showsNames) is { } queued)
        {
            var text = $"workers have had no room for {queued} for over {QueueWarningAfter.Minutes} minutes: add workers";
            yield return new(text, "workers") { Kind = "queue" };
        }

        foreach (var warning in held.Warnings(showsNames))
        {
            yield return warning;
        }

        if (_retrying - held.Retrying is > 0 and var retrying)
        {
            var failing = PlainText.Count(retrying, "workflow instance keeps", "workflow instances keep");
            yield return Listed($"{failing} retrying a step that fails", WaitProblem.Retrying);
        }
    }

    private static Concern Listed(string text, WaitProblem problem) =>
        new($"{text}: see 'actorcluster workflow list --problem {Words.Of(problem)}'", $"workflows?problem={Words.Of(problem)}")
        {
            Kind = Words.Of(problem),
        };

    private IEnumerable<Concern> WarningsOfLimits(WorkAges ages, bool showsNames)
    {
        if (ages.Paused > 0)
        {
            yield return new("work waits for a paused activity or workflow: see 'actorcluster workflow limit list'", "workers");
        }

        if (ages.OldestOverrun is { } overrun && AgeOf(overrun.SinceUnixMs) >= OverrunWarningAfter)
        {
            var attempt = showsNames ? $"an attempt of activity '{overrun.Name}'" : "an attempt of an activity";
            yield return new($"{attempt} was given up, but still runs and holds a slot: restart its worker, or raise the limit", "workers");
        }

        if (_deadlocked is > 0 and var deadlocked)
        {
            var parents = PlainText.Count(deadlocked, "parent workflow holds", "parent workflows hold");
            yield return Listed($"{parents} the slots that children wait for", WaitProblem.Deadlock);
        }
    }

    /// <summary>Names the queues beyond an age; null if there are none.</summary>
    private string? Older(WorkAges ages, bool isUnserved, TimeSpan age, bool showsNames)
    {
        List<string> names =
        [
            .. ages.Queues.Where(each => each.IsUnserved == isUnserved && AgeOf(each.SinceUnixMs) >= age)
                .Select(each => WaitText.Queue(each.Queue)).Order(StringComparer.Ordinal),
        ];
        return names.Count == 0 ? null
            : !showsNames ? "some work of workflows"
            : string.Join(", ", names.Take(MaxNamesShown)) + (names.Count > MaxNamesShown ? " and more" : "");
    }

    private async Task ScanAsync(Scan scan)
    {
        var began = time.GetTimestamp();
        var page = await service.AskAsync<WorkflowPage>(FirstPage with { After = scan.Next }, Consistency.Local, CancellationToken.None);
        var pauseMs = Math.Min(PausePerRead * time.GetElapsedTime(began).TotalMilliseconds, LongestPause.TotalMilliseconds);
        _scanDueMs = time.NowMs + (long)pauseMs;
        held.AddPage(page, isFirst: scan.Next is null);
        var deadlocked = page.Workflows.Count(each => each.Waits[0].Problem == WaitProblem.Deadlock);
        _scan = new(scan.Index, page.Next, scan.Retrying + page.Workflows.Count - deadlocked, scan.Deadlocked + deadlocked);
        _retrying = page.Next is null ? _scan.Retrying : Math.Max(_retrying, _scan.Retrying);
        _deadlocked = page.Next is null ? _scan.Deadlocked : Math.Max(_deadlocked, _scan.Deadlocked);
    }

    /// <summary>One pass over the running instances, which began at an applied index. Next is null when it has ended.</summary>
    private sealed record Scan(long Index, string? Next, int Retrying = 0, int Deadlocked = 0);
}

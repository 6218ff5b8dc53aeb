using ActorCluster.Client.Consumers;

namespace ActorCluster.Hosting.Testing;

/// <summary>One pass over a space: the work that is unfinished, and when more is due. A <see cref="SpaceProbe"/> fills it in.</summary>
internal sealed class WorkSurvey(string? space, TestTime time, IReadOnlyList<TopicConsumer> consumers, CancellationToken cancellation)
{
    private long _dueUnixMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Describes each piece of unfinished work. A description changes when its work makes progress.</summary>
    public HashSet<string> Unfinished { get; } = [];

    /// <summary>The same, distinct from equal work in other spaces.</summary>
    public IEnumerable<string> UnfinishedInSpace => space is null ? Unfinished : Unfinished.Select(work => $"{work} in space {space}");

    /// <summary>Whether the host has a workflow worker, whose work would otherwise look as if it waited for another program.</summary>
    public bool ExpectsWorker { get; init; }

    /// <summary>Whether a step may lack a worker, because the test has stopped a service.</summary>
    public bool AllowsUnserved { get; init; }

    /// <summary>Whether a pass that finds no unfinished work also fills in <see cref="Stuck"/>.</summary>
    public bool FindsStuck { get; init; }

    /// <summary>Describes the workflow instances that cannot go on.</summary>
    public List<string> Stuck { get; } = [];

    /// <summary>Whether such a pass fills in <see cref="Failures"/>.</summary>
    public bool FindsFailures { get; init; }

    /// <summary>Describes the failed workflow instances, and the handlers that keep failing.</summary>
    public List<string> Failures { get; } = [];

    public DateTimeOffset NextDue => DateTimeOffset.FromUnixTimeMilliseconds(_dueUnixMs);

    /// <summary>The application's consumers in this space.</summary>
    public IReadOnlyList<TopicConsumer> Consumers => consumers;

    public TestTime Time => time;

    public CancellationToken Cancellation => cancellation;

    public long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public void DueAt(long unixMs, string work)
    {
        var isDue = unixMs <= NowUnixMs;
        Note(isDue, work);
        _dueUnixMs = isDue ? _dueUnixMs : Math.Min(_dueUnixMs, unixMs);
    }

    public void Note(bool isUnfinished, string work)
    {
        if (isUnfinished)
        {
            Unfinished.Add(work);
        }
    }
}

using ActorCluster.Client.Values;

namespace ActorCluster.Background;

/// <summary>Where and when a background task runs.</summary>
internal enum TaskRole
{
    /// <summary>On every replica, from its start. The replica may have no state yet.</summary>
    Replica,

    /// <summary>On every replica, once it has confirmed a linearizable read.</summary>
    ServingReplica,

    /// <summary>On the leader, unless the space is paused. A pause or the term's end cancels the task, and it later begins anew.</summary>
    Leader,

    /// <summary>On the leader, also of a paused space. For upkeep that neither acts for the application nor deletes its data.</summary>
    LeaderEvenIfPaused,
}

/// <summary>Declares work for the <see cref="BackgroundRunner"/>.</summary>
/// <param name="Name">A noun phrase for status and log, such as "the compaction of keys". Callers without a login see it.</param>
/// <param name="Role">Where and when the task runs.</param>
/// <param name="RunAsync">
/// One run. Runs never overlap. A run reports a failure by throwing. All runs of a term get the same token, which is cancelled when the
/// term ends or the replica stops.
/// </param>
internal sealed record BackgroundTask(string Name, TaskRole Role, Func<CancellationToken, Task<NextRun>> RunAsync)
{
    private static readonly Backoff DefaultRetry = Backoff.OfMilliseconds(250, 5000);

    /// <summary>Follows the name where causes are shown, and may quote users' names: "of topic orders".</summary>
    public string? Subject { get; init; }

    /// <summary>When the first run of a term begins; by default at once.</summary>
    public NextRun First { get; init; } = NextRun.Now;

    /// <summary>The pauses after failures. A wake-up does not shorten them.</summary>
    public Backoff Retry { get; init; } = DefaultRetry;

    /// <summary>How long the task may keep failing before the status shows it.</summary>
    public TimeSpan WarnAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>For a run that ends only by failing: once it has lasted this long, the task counts as recovered.</summary>
    public TimeSpan? RecoversAfter { get; init; }

    /// <summary>
    /// Whether the work depends on the time of day. A test's clock runs such a task before and after each skip, and stops at its
    /// <see cref="NextRun.DueUnixMs"/>. All other tasks keep to real time.
    /// </summary>
    public bool FollowsTestClock { get; init; }

    /// <summary>Whether a stopping replica keeps its folder until the current run has returned.</summary>
    public bool ChangesFiles { get; init; }

    /// <summary>A task that pauses before each run.</summary>
    public static BackgroundTask Every(TimeSpan pause, string name, TaskRole role, Func<CancellationToken, Task> work) =>
        new(name, role, cancellation => ThenAsync(work(cancellation), NextRun.After(pause)))
        {
            First = NextRun.After(pause),
            Retry = new(pause, pause > DefaultRetry.Longest ? pause : DefaultRetry.Longest),
        };

    /// <summary>A task that pauses before each run, and has nothing to await.</summary>
    public static BackgroundTask Every(TimeSpan pause, string name, TaskRole role, Action work) => Every(pause, name, role, _ =>
    {
        work();
        return Task.CompletedTask;
    });

    /// <summary>A task that runs until it has succeeded once.</summary>
    public static BackgroundTask Once(string name, TaskRole role, Action work) => new(name, role, _ =>
    {
        work();
        return Task.FromResult(NextRun.WhenWoken);
    });

    private static async Task<NextRun> ThenAsync(Task work, NextRun next)
    {
        await work;
        return next;
    }
}

/// <summary>When a task runs again, unless it is woken earlier.</summary>
/// <param name="Pause">Null if the task sleeps until it is woken.</param>
/// <param name="DueUnixMs">The time of day of the task's next work, at which a test's clock stops.</param>
internal readonly record struct NextRun(TimeSpan? Pause, long DueUnixMs = long.MaxValue)
{
    public static NextRun Now => new(TimeSpan.Zero, DueUnixMs: 0);

    public static NextRun WhenWoken => new(Pause: null);

    public static NextRun After(TimeSpan pause) => new(pause);

    /// <summary>At a time of day. The pause has a limit, because timers do not follow a correction of the clock.</summary>
    public static NextRun At(long unixMs, TimeProvider time, TimeSpan longestPause)
    {
        var leftMs = unixMs - time.GetUtcNow().ToUnixTimeMilliseconds();
        return new(TimeSpan.FromMilliseconds(Math.Clamp(leftMs, 0, (long)longestPause.TotalMilliseconds)), unixMs);
    }
}

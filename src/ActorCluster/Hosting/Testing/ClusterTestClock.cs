using System.Diagnostics;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Hosting.Testing;
using ActorCluster.Spaces.Replicas;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Testing;

/// <summary>
/// Advances the time of a test node and of its application's <see cref="TimeProvider"/>. Time also passes at its normal rate, so short
/// retries need no help from the test.
/// </summary>
public sealed class ClusterTestClock
{
    private static readonly TimeSpan SurveyPause = TimeSpan.FromMilliseconds(1);

    private readonly TestTime _time;
    private readonly IServiceProvider _services;
    private readonly SemaphoreSlim _mutex = new(1);
    private readonly HashSet<string> _blocked = [];
    private Dictionary<string, long> _unfinishedSince = [];

    internal ClusterTestClock(TestTime time, IServiceProvider services)
    {
        _time = time;
        _services = services;
        Instances = new(services);
    }

    /// <summary>The current time of the node and the application.</summary>
    public DateTimeOffset Now => _time.GetUtcNow();

    /// <summary>
    /// How long, in real time, the clock waits for a step or a handler that makes no progress; 5 seconds by default. After that it logs a
    /// warning and moves on, so that a call that hangs reaches its timeout.
    /// </summary>
    public TimeSpan BlockedAfter { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether a workflow may be stuck when a wait of this clock ends: parked, stalled, without matching code, or without a worker for a
    /// step. Otherwise that wait throws <see cref="WorkflowStuckException"/>.
    /// </summary>
    public bool AllowsStuckWorkflows { get; set; }

    /// <summary>
    /// Whether a wait of this clock may end with a workflow that has failed with an undeclared exception, or with an event whose handler
    /// has failed three times or has used up its attempts. Otherwise that wait throws <see cref="UnexpectedFailureException"/>.
    /// </summary>
    public bool AllowsFailures { get; set; }

    internal ClockedInstances Instances { get; }

    /// <summary>Waits until sagas, workflows, consumers, webhooks and read models of topics have done all work that is due now.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task SettleAsync(CancellationToken cancellationToken = default) => AdvanceAsync(TimeSpan.Zero, cancellationToken);

    /// <summary>
    /// As <see cref="SettleAsync(CancellationToken)"/>, and then waits until the application's EF Core projections and aggregate tables
    /// have every event of the caller's space.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="Client.ActorClusterException">A table cannot get there, for example because a stream is parked.</exception>
    public async Task SettleTablesAsync(CancellationToken cancellationToken = default)
    {
        await SettleAsync(cancellationToken).ConfigureAwait(false);
        foreach (var tables in Instances.All.SelectMany(instance => instance.GetServices<HostedTables>().DistinctBy(each => each.Context)))
        {
            await tables.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Moves time forward. It stops at each timer, deadline, retry and end of a lease on the way, and waits for the work that follows, so
    /// timers that this work sets fire too, in order. Leases and locks that the application keeps alive stay.
    /// </summary>
    /// <param name="time">How far; not negative.</param>
    /// <param name="cancellationToken">Stops at the time reached so far.</param>
    /// <exception cref="ReadUnavailableException">The node has stopped.</exception>
    /// <exception cref="WorkflowStuckException">See <see cref="AllowsStuckWorkflows"/>.</exception>
    /// <exception cref="UnexpectedFailureException">See <see cref="AllowsFailures"/>.</exception>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, DateTimeOffset.MaxValue.AddYears(-1) - Now);
        using var unscoped = Client.SpaceScope.Replace(null);
        await _mutex.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            _time.BeginAdvance();
            var node = _services.GetRequiredService<ClusterNode>();
            await node.WhenServing.WaitAsync(cancellationToken);
            var due = await SettleAsync(node, cancellationToken);
            for (var left = time; left > TimeSpan.Zero; due = await SettleAsync(node, cancellationToken))
            {
                var stopTicks = Math.Min(due.UtcTicks, _time.NextStop(time).UtcTicks);
                var skip = TimeSpan.FromTicks(Math.Clamp(stopTicks - Now.UtcTicks, 0, left.Ticks));
                foreach (var probe in node.Probes)
                {
                    probe.AgeLeases(skip, _time.KeptLeases());
                }

                _time.Skip(skip);
                left -= skip;
            }

            if (!AllowsStuckWorkflows || !AllowsFailures)
            {
                await SettleAsync(node, cancellationToken, isLast: true);
            }
        }
        finally
        {
            _mutex.Release();
        }
    }

    /// <summary>Needs two quiet surveys in a row, because work can pass to a feature that a survey has already visited.</summary>
    /// <returns>When the node next has work.</returns>
    private async Task<DateTimeOffset> SettleAsync(ClusterNode node, CancellationToken cancellation, bool isLast = false)
    {
        var served = Instances.Each<ServedSpaces>().ToList();
        for (var quiet = 0; ;)
        {
            await WakeSpacesAsync(node.Spaces);
            await Task.WhenAll(served.Select(each => each.RefreshAsync()));
            var jobs = served.SelectMany(each => each.Runners).ToLookup(runner => runner.Space);
            var surveys = await Task.WhenAll(node.Probes.Select(
                probe => SurveyAsync(probe, [.. jobs[probe.Space ?? Client.SpaceScope.Default]], isLast, cancellation)));
            if (MustWaitFor([.. surveys.SelectMany(survey => survey.UnfinishedInSpace)], node.System.Log))
            {
                quiet = 0;
                await Task.Delay(SurveyPause, cancellation);
            }
            else if (++quiet == 2)
            {
                ThrowIfTroubled(surveys);
                return surveys.Min(survey => survey.NextDue);
            }
        }
    }

    /// <summary>A failure comes first, because it is often the reason why another workflow is stuck.</summary>
    private static void ThrowIfTroubled(WorkSurvey[] surveys)
    {
        if (surveys.SelectMany(survey => survey.Failures).ToList() is [_, ..] failures)
        {
            throw new UnexpectedFailureException(failures);
        }

        if (surveys.SelectMany(survey => survey.Stuck).ToList() is [_, ..] stuck)
        {
            throw new WorkflowStuckException(stuck);
        }
    }

    /// <summary>Spaces fall asleep in real time, and a sleeping one would miss its timers.</summary>
    private static async Task WakeSpacesAsync(HostedSpaces spaces)
    {
        foreach (var hosted in spaces.All)
        {
            hosted.Sleep.NoteUse();
            await hosted.WakeAsync();
        }
    }

    private async Task<WorkSurvey> SurveyAsync(SpaceProbe probe, List<SpaceJobRunner> jobs, bool isLast, CancellationToken cancellation)
    {
        var starting = jobs.FindAll(runner => runner.IsWaiting);
        var own = probe.Space is null ? Instances.Each<HostedConsumers>().SelectMany(each => each.All) : [];
        var ofSpace = jobs.Select(runner => runner.Job).OfType<ConsumerJob>().Select(job => job.Consumer);
        var hasOwnWorker = probe.Space is null && Instances.Each<HostedWorker>().Any();
        var survey = new WorkSurvey(probe.Space, _time, [.. own, .. ofSpace], cancellation)
        {
            ExpectsWorker = hasOwnWorker || jobs.Exists(runner => runner.Definition.IsWorker),
            AllowsUnserved = Instances.IsWorkerStopped,
            FindsStuck = isLast && !AllowsStuckWorkflows,
            FindsFailures = isLast && !AllowsFailures,
        };
        survey.Unfinished.UnionWith(starting.Select(runner => $"the start of the {runner.Definition.Name}"));
        await probe.RunAsync(survey);
        return survey;
    }

    private bool MustWaitFor(HashSet<string> unfinished, ILoggingAdapter log)
    {
        var now = Stopwatch.GetTimestamp();
        _unfinishedSince = unfinished.ToDictionary(work => work, work => _unfinishedSince.GetValueOrDefault(work, now));
        _blocked.IntersectWith(unfinished);
        foreach (var (work, since) in _unfinishedSince)
        {
            if (Stopwatch.GetElapsedTime(since, now) > BlockedAfter && _blocked.Add(work))
            {
                log.Warning("The test clock no longer waits for {0}: BlockedAfter is {1}", work, BlockedAfter);
            }
        }

        return unfinished.Count > _blocked.Count;
    }
}

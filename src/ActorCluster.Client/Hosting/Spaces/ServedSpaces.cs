using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Spaces;

/// <summary>Follows the cluster's spaces, and keeps a <see cref="SpaceJobRunner"/> for each job of each matching one.</summary>
internal sealed class ServedSpaces : IHostedLifecycleService, IHostedWork, IHealthCheck, IDisposable
{
    public const string HealthCheck = "actorcluster-spaces";

    private const int MaxQuestions = 16;
    private const long MinIdleMs = 1000;
    private const long MaxIdleMs = 30_000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string Name, string Incarnation, bool IsPaused), Tenant> _tenants = [];
    private readonly List<Task> _running = [];
    private readonly SemaphoreSlim _mutex = new(1);
    private readonly SemaphoreSlim _questions = new(MaxQuestions);
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly List<SpaceJobDefinition> _definitions;
    private readonly SpacePattern _pattern;
    private readonly ActorClusterClient _cluster;
    private readonly ClusterCalls _polls;
    private readonly ILogger _log;
    private readonly ShutdownSequence _shutdown;
    private Task? _following;
    private string _digest = "";
    private volatile bool _hasListedAll;
    private volatile WorkProblem? _problem;

    public ServedSpaces(IEnumerable<SpaceJobDefinition[]> definitions, IServiceProvider services, ILoggerFactory loggers)
    {
        if (HostCluster.In(services)?.Client is not { Calls.FollowsScope: true } cluster)
        {
            throw new InvalidOperationException(
                "serving spaces needs the cluster of AddActorCluster() or AddActorClusterClient(), and no mock or InSpace()");
        }

        _cluster = cluster;
        _shutdown = services.GetRequiredService<ShutdownSequence>();
        _definitions = [.. definitions.SelectMany(jobs => jobs)];
        _pattern = new(string.Join(',', _definitions.Select(each => $"{each.Spaces}").Distinct()));
        _polls = cluster.Calls.InSpace(null).WithOwnChoice().WithTimeout(PollTimeout);
        _log = loggers.CreateLogger("ActorCluster.Spaces");

        var ownSpace = cluster.Calls.OwnSpace ?? SpaceScope.Default;
        var hasOwnWork = _pattern.Matches(ownSpace) || services.GetService<HostedWorker>() is not null
            || services.GetServices<ConsumerDefinition>().Any(consumer => consumer.Spaces is null);
        if (!hasOwnWork || _definitions.Exists(each => each.Spaces.OnlyName is null))
        {
            ScopeRequirement.Impose(services);
        }
    }

    public IEnumerable<SpaceJobRunner> Runners => _tenants.Values.SelectMany(tenant => tenant.Runners);

    /// <summary>One space that accepts a job is enough, because a single tenant's fault must not stop a deployment.</summary>
    public IEnumerable<WorkPart> Unaccepted => _hasListedAll
        ? Runners.Where(runner => runner.Definition.Part.Kind is PartKind.Handler or PartKind.Worker)
            .GroupBy(runner => runner.Definition, runner => runner.Unaccepted).Where(job => !job.Contains(null))
            .Select(job => job.MaxBy(part => part!.Problem is not null)!)
        : [new(PartKind.Spaces, "served spaces", _problem)];

    public static IServiceCollection AddJob(IServiceCollection services, Func<IServiceProvider, SpaceJobDefinition> job) =>
        AddJobs(services, host => [job(host)]);

    public static IServiceCollection AddJobs(IServiceCollection services, Func<IServiceProvider, SpaceJobDefinition[]> jobs)
    {
        if (ShutdownSequence.TryAdd<ServedSpaces>(services))
        {
            services.AddHealthChecks().AddCheck<ServedSpaces>(HealthCheck, HealthStatus.Degraded);
        }

        return services.AddSingleton(jobs);
    }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _following = Task.Run(FollowAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task DrainAsync(CancellationToken hostTimeout)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_following ?? Task.CompletedTask).WaitAsync(hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _abort.CancelAsync().ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _shutdown.StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose()
    {
        _abort.Cancel();
        _stop.Cancel();
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        WorkPart.HealthOf(await CheckAsync(cancellationToken).ConfigureAwait(false), context.Registration.FailureStatus);

    public async Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation)
    {
        var found = await Task.WhenAll(Runners.Select(runner => runner.CheckAsync(cancellation))).ConfigureAwait(false);
        var working = found.Where(part => part.Problem is null).Select(part => (part.Kind, part.Name)).ToHashSet();
        return
        [
            new(PartKind.Spaces, "served spaces", _problem),
            .. _definitions.Select(each => new WorkPart(each.Part.Kind, each.Part.Name, Problem: null)),
            .. found.Where(part => part.Problem is not null).Select(AsLocalFault),
        ];

        // A job that fails in one space still serves the others. A conflict of names is the service's own fault.
        WorkPart AsLocalFault(WorkPart part) =>
            part.Problem!.Cause is > ProblemCause.Work and not ProblemCause.Name && working.Contains((part.Kind, part.Name))
                ? part with { Problem = part.Problem with { Cause = ProblemCause.Work } }
                : part;
    }

    /// <summary>Reads the spaces now, if the host runs. A test clock calls this, so that it need not wait for the next poll.</summary>
    public Task RefreshAsync() => _following is null || _stop.IsCancellationRequested ? Task.CompletedTask : PollAsync();

    private async Task FollowAsync()
    {
        await _cluster.Calls.Gate.WhenOpened.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await PollAsync().ConfigureAwait(false);
            }
            catch (Exception cause)
            {
                var kind = WorkProblem.CauseOf(cause, otherwise: ProblemCause.Cluster);
                Report(_stop.IsCancellationRequested ? null : new(kind, $"the spaces cannot be listed: {cause.Message}"));
                _polls.MoveOn(_polls.Cursor);
            }

            await Task.Delay(PollInterval, _polls.Clock, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _mutex.WaitAsync().ConfigureAwait(false);
        await Task.WhenAll(_running).ConfigureAwait(false);
    }

    private async Task PollAsync()
    {
        Activity.Current = null;
        await _mutex.WaitAsync(_stop.Token).ConfigureAwait(false);
        try
        {
            var path = $"{UsableSpaces.Path}?match={_pattern}&known={_digest}";
            var list = (await _polls.GetAsync(path, _stop.Token).ConfigureAwait(false)).Read<UsableSpaces>();
            if (list.Spaces is { } spaces)
            {
                Follow(spaces, list);
            }

            // Only a node with a leader is trusted to say that a space is gone, so the others' lists are not marked as known.
            _digest = list.HasLeader ? list.Digest : "";
            _hasListedAll |= list.HasLeader;
            if (!list.HasLeader)
            {
                _polls.MoveOn(_polls.Cursor);
                return;
            }

            var missing = string.Join(", ", _pattern.Names.Except(_tenants.Keys.Select(key => key.Name)));
            var text = $"these spaces do not exist, or the user has no permission in them: {missing}";
            Report(missing.Length == 0 ? null : new(ProblemCause.Work, text));
        }
        finally
        {
            _mutex.Release();
        }
    }

    private void Follow(IReadOnlyList<UsableSpace> spaces, UsableSpaces list)
    {
        foreach (var key in list.HasLeader ? _tenants.Keys.Except(spaces.Select(KeyOf)) : [])
        {
            _tenants.TryRemove(key, out var gone);
            gone!.Gone.Cancel();
        }

        _running.RemoveAll(task => task.IsCompleted);
        foreach (var space in spaces)
        {
            var tenant = _tenants.GetOrAdd(KeyOf(space), _ => Begin(space, list.SleepAfterMs));
            if (space.Applied > tenant.Applied)
            {
                tenant.Applied = space.Applied;
                tenant.Runners.ForEach(runner => runner.NoteChange());
            }
        }
    }

    private static (string, string, bool) KeyOf(UsableSpace space) => (space.Name, space.Incarnation, space.IsPaused);

    private Tenant Begin(UsableSpace space, long sleepAfterMs)
    {
        // The default space never sleeps, and a test's clock must find each job running.
        var mayRest = space.Name != SpaceScope.Default && _polls.Skipping is null;
        TimeSpan? idle = mayRest ? TimeSpan.FromMilliseconds(Math.Clamp(sleepAfterMs / 2, MinIdleMs, MaxIdleMs)) : null;
        var client = _cluster.BoundTo(new(space.Name, Incarnation.Parse(space.Incarnation)));
        var served = new ServedSpace(space.Name, client, IsNew: _hasListedAll);
        var runners = _definitions.FindAll(each => each.Spaces.Serves(space.Name, space.IsPaused))
            .ConvertAll(each => new SpaceJobRunner(each, served, idle, _questions, _log));
        var tenant = new Tenant(runners, new()) { Applied = space.Applied };
        _running.AddRange(runners.Select(runner => Task.Run(() => runner.RunAsync(_stop.Token, _abort.Token, tenant.Gone.Token))));
        return tenant;
    }

    private void Report(WorkProblem? problem)
    {
        if (problem is not null && _problem is null)
        {
            _log.LogWarning("Not all of the spaces '{Spaces}' are served: {Problem}", _pattern, problem.Text);
        }

        _problem = problem;
    }

    private sealed record Tenant(List<SpaceJobRunner> Runners, CancellationTokenSource Gone)
    {
        public long Applied { get; set; }
    }
}

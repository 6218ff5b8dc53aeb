using ActorCluster.Breakers;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.ReadModels;
using ActorCluster.Replication;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using ActorCluster.Workflows;
using static ActorCluster.Telemetry.MetricKind;

namespace ActorCluster;

/// <summary>
/// The metrics of a node. Each value is read on demand from the component that owns it. This is the only place that defines them.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private readonly Replica _replica;
    private readonly NodeView _view;
    private readonly InFlightRequests _requests;
    private readonly Tag _tag;
    private readonly Lazy<IReadOnlyList<Metric>> _metrics;
    private readonly Lock _gate = new();
    private NodeMeter? _meter;
    private bool _isDisposed;

    public NodeMetrics(Replica replica)
    {
        _replica = replica;
        _view = replica.View;
        _requests = replica.Log.Requests;
        (Grpc, Http) = replica.IsDefault ? (new(), new()) : (replica.Node.Default.Metrics.Grpc, replica.Node.Default.Metrics.Http);
        _tag = new Tag("node", replica.Name.Name);
        _metrics = new Lazy<IReadOnlyList<Metric>>(All);
    }

    /// <summary>Requests to etcd's interface.</summary>
    public RequestDurations Grpc { get; }

    /// <summary>Requests to the routes under <c>/v1</c>.</summary>
    public RequestDurations Http { get; }

    /// <summary>
    /// The saga steps that keep failing. Empty if this node is not the leader, because it would not learn of a step's next success.
    /// </summary>
    public IEnumerable<FailingStep> FailingSteps => _view.Member.LeaderRules is null
        ? []
        : _replica.SagaService.Registry.Failing.At(_replica.System.Scheduler.Now.ToUnixTimeMilliseconds());

    /// <summary>The names of the read models that an operator has paused.</summary>
    public IEnumerable<string> PausedModels => Models.Where(state => state.Control is { IsPaused: true }).Select(state => state.Model.Name);

    /// <summary>The warnings of workflows, each with its view in the dashboard.</summary>
    public IEnumerable<Concern> WorkflowConcerns =>
        _replica.WorkflowHealth.Warnings().Select(warning => new Concern(warning.Text, warning.View));

    public IReadOnlyList<Metric> Definitions => _metrics.Value;

    /// <summary>Returns the current metrics as chunks of text in Prometheus' format.</summary>
    public IEnumerable<string> ToPrometheus() => PrometheusText.Of(_metrics.Value, _tag);

    /// <summary>Publishes the metrics to meter listeners. This takes a few milliseconds, so a node does it after its start.</summary>
    public void Publish()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _meter ??= new NodeMeter(_tag, _metrics.Value);
            }
        }
    }

    /// <summary>Stops publishing the metrics.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _meter?.Dispose();
        }
    }

    private IReadOnlyList<Metric> All() =>
    [
        Some("build.info", null, "Always 1; the label names this node's release.",
            () => [new Sample(1, new Tag("release", Releases.Own))], "release"),
        One("warnings", Gauge, "{warning}", "Warnings that the status of this node has.", () => _replica.Status().Warnings.Count),
        Some("disk.free", "By", "Free space on the disk of the data directory.", FreeDisk),
        Some("tls.expiry_timestamp", "s", "When this node's certificate or one of its issuers expires, in Unix time.",
            Expiries, "section"),
        Some("backup.age", "s", "Time since this node's last good scheduled backup began; since 1970 before the first.",
            () => _replica.ScheduledBackups is { } backups ? [new Sample(backups.Age.TotalSeconds)] : []),
        One("raft.has_leader", Gauge, null, "1 while this node knows a leader, else 0.", () => ToNumber(_view.Member.Leader is not null)),
        One("raft.is_leader", Gauge, null, "1 while this node leads, else 0.", () => ToNumber(_view.Member.LeaderRules is not null)),
        One("raft.term", Gauge, null, "The term of this node.", () => _view.Member.Term.Value),
        One("raft.leader_changes", Counter, "{change}", "New leaders that this node has seen since its start.", () => _view.LeaderChanges),
        One("raft.last_index", Gauge, null, "The last entry in this node's log.", () => _view.Member.Last.Value),
        One("raft.committed_index", Gauge, null, "The last entry that this node knows to be committed.",
            () => NodeView.Committed(_view.Member, _view.Machine).Value),
        One("raft.applied_index", Gauge, null, "The last entry in this node's state.", () => _view.Machine.Applied.Index.Value),
        Some("raft.last_commit.age", "s", "Time since this node last saw an entry committed.", CommitAge),
        Some("raft.follower.lag", "{entry}", "At the leader: entries that a follower does not have on disk yet.",
            FollowerLags, "follower"),
        One("commands.waiting", Gauge, "{command}", "Commands of this node's clients that are in flight.", () => _requests.Count),
        Durations("journal.write.duration", "Time until a batch of the log is on disk.", new Durations(_view.Writes)),
        One("keys.size", Gauge, "By", "Size of all kept versions of keys, as their quota counts it.",
            () => _view.KeySpace.CountedBytes),
        One("keys.quota", Gauge, "By", "The size beyond which puts are refused.", () => _replica.Log.Admission.Capacity.KeyRoom.Bytes),
        One("watches", Gauge, "{watch}", "Watches of keys at this node.", () => _view.KeyFeed.Count),
        One("leases", Gauge, "{lease}", "Leases of keys in the cluster.", () => _view.LeaseDeadlines.Count),
        Some("journal.size", "By", "Size of the log on this node's disk; absent with a database server.", JournalSize),
        Durations("apply.duration", "Time to apply a batch of committed entries.", new Durations(_view.Applies)),
        Some("consumer_group.lag", "{event}", "Events after a group's position, including those settled out of order.",
            GroupLags, "topic", "group"),
        Some("consumer_group.dead_letters", "{event}", "Dead letters of a consumer group that can be redriven.",
            DeadLetters, "topic", "group"),
        Some("read_model.lag", "{event}", "Events, key revisions or log entries (for sagas) not yet projected.",
            () => ReadModelLags(Lane.Live), "read_model", "topic"),
        Some("read_model.rebuild.lag", "{event}", "Events that a rebuild at this node has yet to take.",
            () => ReadModelLags(Lane.Next), "read_model", "topic"),
        Some("read_model.skipped", "{event}", "Events that the tables of a read model lack.", ReadModelSkips, "read_model"),
        Some("read_model.state", null, "1 for the state that a read model is in at this node, 0 for the others.",
            ReadModelStates, "read_model", "state"),
        Some("sagas", "{saga}", "Sagas by status.", Sagas, "status"),
        Some("saga.step.failures", "{attempt}", "At the leader: attempts in a row at a step that have failed.",
            StepFailures, "definition", "step"),
        Some("workflows", "{instance}", "Workflow instances by status.", Workflows, "status"),
        Some("workflow.items", "{item}", "Work items of workflows by state: queued, leased or parked.", WorkItems, "state"),
        Some("workflow.problems", "{problem}", "Parked items, mismatched instances, unserved queues and instances that keep retrying.",
            WorkflowProblems, "problem"),
        Some("workflow.queue.age", "s", "Time for which the oldest item of a queue has waited for a worker.",
            QueueAges, "kind", "name", "version", "hub"),
        Some("workflow.activity.age", "s", "Time for which the oldest running attempt of an activity has run.", ActivityAges, "name"),
        Some("workflow.workers", "{worker}", "Workers that are connected to any node.",
            () => _replica.WorkflowService.Counts is { } counts ? [new Sample(counts.Workers)] : []),
        Some("schedules", "{schedule}", "Schedules by status.",
            () => ByWord<ScheduleState>("status", (counts, state) => counts.Schedules[state]), "status"),
        Counts("schedule.occurrences", "{occurrence}", "Occurrences of all schedules in the cluster, by outcome.",
            () => ByWord<RunOutcome>("outcome", (counts, outcome) => counts.Schedules[outcome]), "outcome"),
        Some("breaker.state", null, "1 for the state that a circuit breaker of this node is in, 0 for the others.",
            BreakerStates, "breaker", "state"),
        Some("breaker.active_calls", "{call}", "Calls of a circuit breaker that are in flight.",
            () => OfBreakers(breaker => breaker.Active), "breaker"),
        Counts("breaker.calls", "{call}", "Calls of a circuit breaker by outcome: succeeded, failed or refused.",
            BreakerCalls, "breaker", "outcome"),
        Counts("breaker.slow_calls", "{call}", "Calls of a circuit breaker that were slow.",
            () => OfBreakers(breaker => breaker.Slow), "breaker"),
        Counts("breaker.openings", "{opening}", "How often a circuit breaker has opened.",
            () => OfBreakers(breaker => breaker.Openings), "breaker"),
        .. Spaces.SpaceMetrics.Of(_replica),
        Durations("request.duration", "Time to respond to a client's request.", [.. Requests("grpc", Grpc), .. Requests("http", Http)]),
    ];

    private static Metric One(string name, MetricKind kind, string? unit, string description, Func<double> read) =>
        new($"actorcluster.{name}", kind, unit, description) { Read = () => [new Sample(read())] };

    private static Metric Some(string name, string? unit, string description, Func<IEnumerable<Sample>> read, params string[] labels) =>
        new($"actorcluster.{name}", Gauge, unit, description) { Read = read, Labels = labels };

    private static Metric Counts(string name, string unit, string description, Func<IEnumerable<Sample>> read, params string[] labels) =>
        new($"actorcluster.{name}", Counter, unit, description) { Read = read, Labels = labels };

    private static Metric Durations(string name, string description, params IReadOnlyList<Durations> histograms) =>
        new($"actorcluster.{name}", Histogram, "s", description)
        {
            Histograms = histograms,
            Labels = [.. histograms[0].Tags.Select(tag => tag.Key)],
        };

    private static IEnumerable<Durations> Requests(string protocol, RequestDurations requests) =>
        Enum.GetValues<RequestOutcome>()
            .Select(outcome => new Durations(requests[outcome], new("interface", protocol), new("outcome", Words.Of(outcome))));

    private static double ToNumber(bool value) => value ? 1 : 0;

    /// <summary>
    /// Clamps the lag at zero. The two values have different owners and are read in turn, so the position may have passed the last value.
    /// </summary>
    private static double Lag(long last, long position) => Math.Max(0, last - position);

    private IEnumerable<Sample> CommitAge() =>
        _view.CommittedAt is { } at ? [new Sample((_replica.System.Scheduler.HighResMonotonicClock - at).TotalSeconds)] : [];

    private IEnumerable<Sample> FollowerLags()
    {
        var member = _view.Member;
        return member.LeaderRules?.EstimatedFollowers
            .Select(peer => new Sample(Lag(member.Last.Value, peer.Last.Value), new Tag("follower", peer.Name.Name))) ?? [];
    }

    private IEnumerable<Sample> JournalSize() =>
        _replica.Settings.Journal.IsFile ? [new Sample(Settings.DataDirectory.JournalBytes(_replica.Settings))] : [];

    private IEnumerable<Sample> FreeDisk() => _replica.Node.Checkup.Last.FreeBytes is { } free ? [new Sample(free)] : [];

    private IEnumerable<Sample> Expiries() =>
        from found in _replica.Node.Checkup.Last.Certificates
        where found.Expiry is not null
        select new Sample(found.Expiry!.Value.ToUnixTimeSeconds(), new Tag("section", found.Section));

    private IEnumerable<Sample> StepFailures() =>
        FailingSteps.Select(step => new Sample(step.Failures, new("definition", step.Definition), new("step", step.Step)));

    private IEnumerable<Sample> DeadLetters() => OfGroups((_, group) => group.DeadLetters);

    private IEnumerable<Sample> GroupLags() =>
        OfGroups((counts, group) => Lag(counts.LastOffsetOf(group.Topic).Value, group.Position.Value))
            .Concat(from kafka in _view.Counts?.KafkaLags() ?? []
                    select new Sample(kafka.Lag, new("topic", kafka.Topic), new("group", kafka.Group)));

    private IEnumerable<Sample> OfGroups(Func<StateCounts, GroupPosition, double> valueOf) => _view.Counts is { } counts
        ? counts.GroupPositions().Select(group => new Sample(valueOf(counts, group), new("topic", group.Topic), new("group", group.Group)))
        : [];

    private IReadOnlyList<ModelState> Models => _replica.Projections.Models;

    private IEnumerable<Sample> ReadModelLags(Lane lane)
    {
        var models = Models.Select(state => (State: state, Tables: (lane == Lane.Live ? state.Live : state.Next).Record)).ToList();
        if (models.Count == 0 || _view.Counts is not { } counts)
        {
            return [];
        }

        return
            from each in models
            let source = each.Tables?.Source ?? each.State.Model.Source
            let head = source.Kind == SourceKind.Topic ? counts.LastOffsetOf(source.Name).Value : each.State.Head
            let position = each.Tables?.At.Position ?? (lane == Lane.Live ? 0 : head)
            select new Sample(Lag(head, position), new("read_model", each.State.Model.Name), new("topic", each.State.Topic));
    }

    private IEnumerable<Sample> ReadModelStates() =>
        from state in Models
        let now = state.Word
        from word in new[] { "starting", "running", "standby", "rebuilding", "paused", "failed" }
        select new Sample(ToNumber(now == word), new("read_model", state.Model.Name), new("state", word));

    /// <summary>Returns no samples until the tables are read, because a rise from 0 would look like new skips.</summary>
    private IEnumerable<Sample> ReadModelSkips() => Models.Select(state => state.Live.Record).OfType<ModelRecord>()
        .Select(tables => new Sample(tables.Skipped.Count, new Tag("read_model", tables.Name)));

    private IEnumerable<Sample> Sagas() => ByWord<SagaStatus>("status", (counts, status) => counts.SagasOf(status));

    private IEnumerable<Sample> Workflows() => _replica.WorkflowService.Counts is { } counts
        ? Enum.GetValues<WorkflowStatus>()
            .Select(status => new Sample(counts.ByStatus.GetValueOrDefault(status), new Tag("status", Words.Of(status))))
        : [];

    private IEnumerable<Sample> WorkItems() => _replica.WorkflowService.Counts is { } counts
        ? new (string State, long Count)[] { ("queued", counts.Queued), ("leased", counts.Leased), ("parked", counts.Parked) }
            .Select(each => new Sample(each.Count, new Tag("state", each.State)))
        : [];

    private IEnumerable<Sample> WorkflowProblems() => _replica.WorkflowHealth is { } health
        ? Enum.GetValues<WaitProblem>().Select(problem => new Sample(health.CountOf(problem), new Tag("problem", Words.Of(problem))))
        : [];

    private IEnumerable<Sample> QueueAges() => _replica.WorkflowHealth is { } health
        ? health.Ages.Queues.Select(each => new Sample(
            health.AgeOf(each.SinceUnixMs).TotalSeconds,
            new("kind", Words.Of(each.Queue.Kind)), new("name", each.Queue.Name), new("version", each.Queue.Version),
            new("hub", each.Queue.Hub)))
        : [];

    private IEnumerable<Sample> ActivityAges() => _replica.WorkflowHealth is { } health
        ? health.Ages.Running.Select(each => new Sample(health.AgeOf(each.SinceUnixMs).TotalSeconds, new Tag("name", each.Activity)))
        : [];

    private IEnumerable<Sample> ByWord<T>(string label, Func<StateCounts, T, double> countOf)
        where T : struct, Enum => _view.Counts is { } counts
            ? Enum.GetValues<T>().Select(value => new Sample(countOf(counts, value), new Tag(label, Words.Of(value))))
            : [];

    private IEnumerable<Sample> BreakerStates() =>
        from breaker in _replica.Breakers.Status()
        from state in Enum.GetValues<BreakerState>()
        select new Sample(ToNumber(breaker.State == state), new("breaker", breaker.Dependency), new("state", Words.Of(state)));

    private IEnumerable<Sample> BreakerCalls() =>
        from breaker in _replica.Breakers.Status()
        from calls in new[] { ("succeeded", breaker.Succeeded), ("failed", breaker.Failed), ("refused", breaker.Refused) }
        select new Sample(calls.Item2, new("breaker", breaker.Dependency), new("outcome", calls.Item1));

    private IEnumerable<Sample> OfBreakers(Func<BreakerStatus, double> number) =>
        _replica.Breakers.Status().Select(breaker => new Sample(number(breaker), new Tag("breaker", breaker.Dependency)));
}

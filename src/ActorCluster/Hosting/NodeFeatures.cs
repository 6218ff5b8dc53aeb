using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Events;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.ReadModels;
using ActorCluster.Registers;
using ActorCluster.Replication;
using ActorCluster.Sagas;
using ActorCluster.Schedules;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Subscriptions;
using ActorCluster.Workflows;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster;

/// <summary>
/// The features built on or beside a node's replicated state: topics, sagas, circuit breakers, read models and shared data. This is the
/// only place that wires them together.
/// </summary>
internal sealed class NodeFeatures
{
    private readonly NodeSettings _settings;
    private readonly HttpClient _http;
    private readonly SagaRegistry _registry;
    private readonly IReadOnlyList<IReadModel> _models;
    private readonly Signals _topicSignals = new();
    private BlockedProjections? _blocked;
    private readonly Signals _sagaSignals = new();
    private TopicService? _topics;
    private SagaService? _sagas;
    private QueryService? _readModels;
    private SharedData? _shared;
    private SharedParts? _sharedParts;

    /// <summary>Reads and validates all definitions before anything is started.</summary>
    /// <exception cref="SettingsException">A saga file is not a valid definition.</exception>
    /// <exception cref="ArgumentException">Two definitions or two read models have the same name, or a definition has no steps.</exception>
    public NodeFeatures(
        NodeSettings settings,
        IEnumerable<SagaDefinition> definitions,
        IEnumerable<ProjectionClass>? projections = null,
        Client.ValueSerializer? values = null)
    {
        Values = values ?? Client.ValueSerializer.Default;
        _settings = settings;
        _models = [.. settings.ReadModels, .. ProjectionClass.Newest(projections ?? [])];
        if (_models.GroupBy(model => model.Name).FirstOrDefault(same => same.Count() > 1) is { } duplicate)
        {
            throw new ArgumentException($"there are two read models named '{duplicate.Key}'");
        }

        Registers = new RegisterService(settings.Requests);
        _http = ServiceClient.Create();
        _registry = new SagaRegistry(new HttpSteps(_http, Breakers) { Secrets = new SagaSecrets(settings.Sagas.Secrets) })
        {
            Values = Values,
        };
        foreach (var definition in definitions)
        {
            _registry.Register(definition);
        }

        _registry.AddFiles(settings.Sagas);
    }

    /// <summary>The features of a space's replica. They have the node's definitions, connections and circuit breakers.</summary>
    public NodeFeatures(NodeSettings settings, NodeFeatures ofNode)
    {
        (_settings, Values, Breakers, Registers) = (settings, ofNode.Values, ofNode.Breakers, ofNode.Registers);
        (_models, _http, _registry) = (ofNode._models, ofNode._http, ofNode._registry);
    }

    /// <summary>The file of <see cref="FatalCalls"/>; null in simulations.</summary>
    public string? CallsFile { get; init; }

    public Client.ValueSerializer Values { get; }

    public TopicService Topics => _topics ?? throw NotStarted();

    public SagaService Sagas => _sagas ?? throw NotStarted();

    public WorkflowService Workflows { get => field ?? throw NotStarted(); private set; }

    /// <summary>Null before the start.</summary>
    public WorkflowHealth? WorkflowHealth { get; private set; }

    public ScheduleService Schedules { get => field ?? throw NotStarted(); private set; }

    public CircuitBreakers Breakers { get; } = new();

    public RegisterService Registers { get; }

    /// <summary>The progress of the read models; null before <see cref="Start"/>.</summary>
    public ProjectionProgress? Projections { get; private set; }

    public PositionReporter Positions { get => field ?? throw NotStarted(); private set; }

    public QueryService ReadModels => _readModels ?? throw NotStarted();

    public SharedParts? SharedParts => _sharedParts;

    public SharedData Shared => _shared ?? throw NotStarted();

    /// <summary>
    /// Starts the features' actors. Call this before starting the log's actors, so that the features miss no notification.
    /// </summary>
    public void Start(LogScope scope, ClusterNode replica)
    {
        var system = scope.System;
        var time = new SchedulerTime(system.Scheduler);
        var topicTime = (TimeSetup.Find(system) as Client.SkippingTime)?.ForPolling ?? time;
        _topics = new TopicService(replica, _topicSignals, _settings.Events, topicTime, _settings.Memory.TransferBytes);
        _topics.Calls.RevisedReceives = new MemberConsent(() => replica.HasConsentAsync(Machine.LogFormat.RevisedReceives), time);
        _topics.Calls.IsFormatAgreed = () => replica.View.Counts?.AgreedFormat >= Machine.LogFormat.CheckedOutcomes;
        _topics.Calls.KeyPrefix = scope.KeyPrefix;
        _topics.Calls.Warn = warning => system.Log.Warning("{0}", warning);
        var log = Akka.Event.Logging.GetLogger(system, typeof(CodeCalls));
        var warnings = new SagaWarnings(time, log);
        var calls = new CodeCalls(log)
        {
            KeyPrefix = scope.KeyPrefix,
            AskMembers = () => ReportActor.AskForActionsAsync(replica),
            Fatal = CallsFile is null ? null : new FatalCalls(CallsFile, warnings, time, log),
            Start = system.Settings.Setup.Get<ApplicationStart>() is { HasValue: true } start ? start.Value : null,
            End = system.Settings.Setup.Get<ApplicationEnd>() is { HasValue: true } end ? end.Value : null,
        };
        _sagas = new SagaService(replica.ForSagas, _registry, _sagaSignals, time)
        {
            Auth = () => replica.View.Auth.Current.State,
            Calls = calls,
            Warnings = warnings,
            Memory = replica.IsRoot ? new MemoryBudget(_settings.Memory.TransferBytes, time) : replica.Root.SagaService.Memory,
            Connections = replica.IsRoot ? new MemoryBudget(OpenFiles.ForCalls, time) : replica.Root.SagaService.Connections,
            CapacityProblem = () => replica.SagasProblem,
        };
        if (replica.IsRoot)
        {
            StartNodeParts(system, replica, log);
        }

        scope.OnStop(_topicSignals.Close);
        scope.OnStop(_sagaSignals.Close);
        scope.OnStop(() => calls.Fatal?.Close());
        Subscribe<TopicAdvanced>(scope.ActorOf(EventsActor.Props(_topicSignals), EventsActor.Name));
        Subscribe<LeadershipChanged>(scope.ActorOf(TopicDutiesActor.Props(_topics, _http, Breakers), TopicDutiesActor.Name));
        var sagasActor = scope.ActorOf(
            SagasActor.Props(replica.ForSagas, _registry, _settings.Sagas, _sagaSignals, _sagas, Breakers), SagasActor.Name);
        Subscribe<LeadershipChanged>(sagasActor);
        Subscribe<SagaTouched>(sagasActor);
        StartWorkflows(scope, replica, topicTime);
        StartSchedules(scope, replica, time);
        StartSubscriptions(scope, replica);
        if (_settings.Keys.KeepRevisions > 0)
        {
            Subscribe<LeadershipChanged>(
                scope.ActorOf(Props.Create(() => new CompactionActor(replica, _settings.Keys.KeepRevisions, null)), CompactionActor.Name));
        }

        var databaseFile = DataDirectory.ReadModelsFile(_settings);
        if (_settings.ReadModelStore is null)
        {
            TablesFile.Prepare(databaseFile, isAnyDeclared: _models.Count > 0, system.Log);
            TablesFile.KeepUndeclared(databaseFile, [.. _models.Select(model => model.Name)], system.Log);
        }

        var progress = new ProjectionProgress(_models, _settings.Requests.Timeout, time);
        Projections = progress;
        _blocked = new BlockedProjections(_models);
        var parts = new ReadModelParts(replica, IModelStore.Of(_settings, _models), progress)
        {
            WatchKeys = replica.View.KeyFeed.WakeOnce,
            JsonOfSaga = SagaJson.Of,
            Values = Values,
            ClusterId = () => replica.FoundedClusterId,
            Peers = () => replica.Members.Members.Where(member => member.Name != replica.Name)
                .Select(member => (member.Name, replica.Peers.AddressOf(member.Name))),
        };
        Positions = new PositionReporter(parts);
        _readModels = new QueryService(databaseFile, _settings.Queries.Timeout ?? _settings.Requests.Timeout, parts, scope)
        {
            MaxBytes = _settings.Memory.RowBytes,
        };
        scope.ActorOf(ReadModelsActor.Props(parts, databaseFile), ReadModelsActor.Name);

        // The actors also subscribe themselves when they start, but that may be after the first notification.
        void Subscribe<T>(IActorRef actor) => scope.Events.Subscribe(actor, typeof(T));
    }

    /// <summary>Returns warnings for the node's regular checkup, which also paces the reading of workflows' problems.</summary>
    public IEnumerable<string> Check()
    {
        WorkflowHealth?.Poll();
        return (_blocked?.Check() ?? [])
            .Concat(_topics?.Calls.WebhookTroubles.Warnings() ?? [])
            .Concat(_sagas?.Connections is { IsAwaited: true }
                ? [$"calls of sagas wait because {OpenFiles.ForCalls} are under way: look for a slow service, or raise 'ulimit -n'"]
                : []);
    }

    public IEnumerable<string> ClassWarnings() => _models.OfType<ProjectionClass>().Select(model => model.Warning).OfType<string>();

    public IEnumerable<string> Warnings() => SharedDataWarnings().Concat(WorkflowHealth?.Warnings().Select(each => each.Text) ?? []);

    /// <summary>Copies a leaving member's shared data, and checks that another member has its tables of read models.</summary>
    /// <returns>Why the member cannot be removed yet; null if it can.</returns>
    public async Task<string?> PrepareRemovalAsync(LogScope scope, NodeId leaving)
    {
        if (_sharedParts is null)
        {
            return scope.Space is not null && _models.Count > 0
                ? await ReadModels.Controls.ObjectionToRemovalAsync(leaving, _settings.Requests.Timeout / 2)
                : null;
        }

        // Asking a dead member takes time, so ask only if there may be tables. If this node joined later, its settings may lack read models
        // that the other members have.
        var mayHaveTables = _models.Count > 0 || !_sharedParts.IsFounder;
        var problems = await Task.WhenAll(
            new SharedTransfer(_sharedParts, scope.System).HandOverAsync(leaving),
            mayHaveTables
                ? ReadModels.Controls.ObjectionToRemovalAsync(leaving, _settings.Requests.Timeout / 2)
                : Task.FromResult<string?>(null));
        return problems.FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Starts shared data, which is not part of the replicated state and needs remoting and gossip.</summary>
    /// <param name="system">The node's actor system.</param>
    /// <param name="members">Returns the current configuration in the node's log.</param>
    public void StartShared(ActorSystem system, Func<Configuration> members, Func<ulong> ownId)
    {
        _sharedParts = new SharedParts(_settings, members, ownId);
        var gate = system.ActorOf(SharedGate.Props(_sharedParts), SharedGate.Name);
        _shared = new SharedData(_settings, system, gate);
    }

    /// <summary>Starts the registers' actor. Registers bypass the log, but take their members from its configuration.</summary>
    public void StartRegisters(
        ActorSystem system, NodeView view, NodeFault fault, PeerDirectory peers, PeerAccess access, Func<bool> isServing, Random random)
    {
        var parts = new RegisterParts(_settings, view, fault, peers, access.Resolve, isServing, Registers.Take, random);
        var actor = system.ActorOf(Props.Create(() => new RegistersActor(parts)), RegistersActor.Name);
        Registers.Connect(actor);
        view.ErasChanged = () => actor.Tell(RegisterNews.MembersChanged.Instance, ActorRefs.NoSender);
        system.EventStream.Subscribe(actor, typeof(LeadershipChanged));
        system.RegisterOnTermination(Registers.Close);
    }

    /// <summary>Starts the parts that a node has once, whatever spaces it holds.</summary>
    private void StartNodeParts(ActorSystem system, ClusterNode node, ILoggingAdapter log)
    {
        foreach (var name in _registry.All.Where(definition => definition.TrustsInput).Select(definition => definition.Name).Distinct())
        {
            log.Warning("Saga definition {0} builds keys from its input, so any starter can write them. Set its runAs.", name);
        }

        foreach (var warning in ClassWarnings())
        {
            system.Log.Warning("{0}", warning);
        }

        Registers.GrowthProblem = () => node.Log.Admission.Capacity.GrowthProblem;
        _shared?.GrowthProblem = Registers.GrowthProblem;
        system.RegisterOnTermination(_http.Dispose);
        Breakers.Start(system, _settings.Breakers);
    }

    private IEnumerable<string> SharedDataWarnings() => _sharedParts switch
    {
        { HasFailed: true } => ["shared data cannot be used at this node: its log says why"],
        { IsDiskFailing: true } => ["shared data cannot be written at this node: check its disk; its log says more"],
        { IsStalled: true, Counts: false } => ["this node's copy of shared data is new, and too few members answer to fill it"],
        _ => [],
    };

    private void StartWorkflows(LogScope scope, ClusterNode node, TimeProvider time)
    {
        Workflows = new WorkflowService(node.Log, _settings, time, Breakers);
        WorkflowHealth = new(Workflows, () => node.View.Machine.Applied.Index.Value, () => node.Gate.ShowsCauses);
        scope.OnStop(Workflows.Changes.Close);
        var actor = scope.ActorOf(WorkflowsActor.Props(Workflows), WorkflowsActor.Name);
        foreach (var type in WorkflowsActor.Subscriptions)
        {
            scope.Events.Subscribe(actor, type);
        }
    }

    private void StartSchedules(LogScope scope, ClusterNode node, TimeProvider time)
    {
        var actions = new ScheduleActions(node, Sagas, Workflows, time);
        var log = Logging.GetLogger(scope.System, typeof(ScheduleRunner));
        var runner = new ScheduleRunner(node, actions, () => node.View.Auth.Current.State, time, log);
        Schedules = new ScheduleService(node, actions, runner, time);
        var actor = scope.ActorOf(SchedulesActor.Props(runner), SchedulesActor.Name);
        scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        scope.Events.Subscribe(actor, typeof(Core.Schedules.SchedulesTouched));
    }

    private void StartSubscriptions(LogScope scope, ClusterNode node)
    {
        var member = new SubscriptionMember(Topics.Calls, Workflows.CheckPayload, () => node.View.Auth.Current.State);
        var actor = scope.ActorOf(SubscriptionsActor.Props(member), SubscriptionsActor.Name);
        scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        scope.Events.Subscribe(actor, typeof(Core.Subscriptions.SubscriptionsTouched));
    }

    private static InvalidOperationException NotStarted() => new("the node is not started yet");
}

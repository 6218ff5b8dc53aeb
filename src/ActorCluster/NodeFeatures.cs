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
using ActorCluster.Settings;
using ActorCluster.Shared;
using Akka.Actor;

namespace ActorCluster;

/// <summary>What stands on a node's replicated state, and beside it: topics, sagas, circuit breakers, read models, shared data. Put together here, and nowhere else.</summary>
internal sealed class NodeFeatures
{
    private readonly NodeSettings settings;
    private readonly HttpClient http;
    private readonly SagaRegistry registry;
    private readonly IReadOnlyList<IReadModel> models;
    private readonly Signals topicNews = new();
    private BlockedProjections? _blocked;
    private readonly Signals sagaNews = new();
    private Topics? topics;
    private SagaClient? sagas;
    private ReadModelQueries? readModels;
    private SharedData? shared;
    private SharedParts? _sharedParts;

    /// <summary>Reads all that can be wrong before anything is started.</summary>
    /// <exception cref="SettingsException">A saga's file is no definition.</exception>
    /// <exception cref="ArgumentException">Two definitions or two read models have one name, or a definition has no steps.</exception>
    public NodeFeatures(NodeSettings settings, IEnumerable<SagaDefinition> definitions, IEnumerable<ProjectionClass>? projections = null)
    {
        this.settings = settings;
        models = [.. settings.ReadModels, .. ProjectionClass.Newest(projections ?? [])];
        if (models.GroupBy(model => model.Name).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new ArgumentException($"there are two read models named '{twice.Key}'");

        Registers = new NodeRegisters(settings.Requests);
        http = ServiceClient.Create();
        registry = new SagaRegistry(new HttpSteps(http, Breakers) { Secrets = new SagaSecrets(settings.Sagas.Secrets) });
        foreach (var definition in definitions)
            registry.Register(definition);
        registry.AddFiles(settings.Sagas);
    }

    public Topics Topics => topics ?? throw NotStarted();

    public SagaClient Sagas => sagas ?? throw NotStarted();

    public CircuitBreakers Breakers { get; } = new();

    public NodeRegisters Registers { get; }

    /// <summary>How far the read models are; null before the start.</summary>
    public ProjectionProgress? Projections { get; private set; }

    public ReadModelQueries ReadModels => readModels ?? throw NotStarted();

    public SharedData Shared => shared ?? throw NotStarted();

    /// <summary>Starts the features' actors; before the log's, so that they hear of everything.</summary>
    public void Start(ActorSystem system, ClusterNode replica)
    {
        var time = new SchedulerTime(system.Scheduler);
        topics = new Topics(replica, topicNews, settings.Events, time, settings.Memory.TransferBytes);
        topics.Calls.RevisedReceives = new MemberConsent(() => replica.HasConsentAsync(Machine.LogFormat.RevisedReceives), time);
        var calls = new CodeCalls(Akka.Event.Logging.GetLogger(system, typeof(CodeCalls)))
        {
            Start = system.Settings.Setup.Get<ApplicationStart>() is { HasValue: true } start ? start.Value : null,
            End = system.Settings.Setup.Get<ApplicationEnd>() is { HasValue: true } end ? end.Value : null,
        };
        sagas = new SagaClient(replica, registry, sagaNews, time)
        {
            Calls = calls,
            Memory = new MemoryBudget(settings.Memory.TransferBytes, time),
            Connections = new MemoryBudget(OpenFiles.ForCalls, time),
            CapacityProblem = () => replica.SagasProblem,
        };
        Registers.HeapProblem = () => replica.Checkup.Heap?.Problem;
        shared?.HeapProblem = Registers.HeapProblem;
        system.RegisterOnTermination(topicNews.Close);
        system.RegisterOnTermination(sagaNews.Close);
        system.RegisterOnTermination(http.Dispose);
        Breakers.Start(system, settings.Breakers);
        Subscribe<TopicAdvanced>(system.ActorOf(EventsActor.Props(topicNews), EventsActor.Name));
        Subscribe<LeadershipChanged>(system.ActorOf(TopicDutiesActor.Props(topics, http, Breakers), TopicDutiesActor.Name));
        var running = system.ActorOf(SagasActor.Props(replica, registry, settings.Sagas, sagaNews, sagas, Breakers), SagasActor.Name);
        Subscribe<LeadershipChanged>(running);
        Subscribe<SagaTouched>(running);
        if (settings.Keys.KeepRevisions > 0)
            Subscribe<LeadershipChanged>(system.ActorOf(Props.Create(() => new CompactionActor(replica, settings.Keys.KeepRevisions, null)), CompactionActor.Name));
        var databaseFile = DataDirectory.ReadModelsFile(settings);
        if (settings.ReadModelStore is null)
        {
            TablesFile.Prepare(databaseFile, isAnyDeclared: models.Count > 0, system.Log);
            TablesFile.KeepUndeclared(databaseFile, [.. models.Select(model => model.Name)], system.Log);
        }

        var progress = new ProjectionProgress(models, settings.Requests.Timeout, time);
        Projections = progress;
        _blocked = new BlockedProjections(models);
        var parts = new ReadModelParts(replica, IModelStore.Of(settings, models), progress)
        {
            WatchKeys = replica.View.KeyFeed.WakeOnce,
            JsonOfSaga = SagaJson.Of,
            ClusterId = () => replica.FoundedClusterId,
            Peers = () => replica.Members.Members.Where(member => member.Name != replica.Name)
                .Select(member => (member.Name, replica.Peers.AddressOf(member.Name))),
        };
        readModels = new ReadModelQueries(databaseFile, settings.Queries.Timeout ?? settings.Requests.Timeout, parts, system)
        {
            MaxBytes = settings.Memory.RowBytes,
        };
        system.ActorOf(ReadModelsActor.Props(parts, databaseFile), ReadModelsActor.Name);

        // The actors subscribe themselves when they start, which may be after the first news.
        void Subscribe<T>(IActorRef actor) => system.EventStream.Subscribe(actor, typeof(T));
    }

    /// <summary>For the node's regular checkup.</summary>
    public IEnumerable<string> Check() => (_blocked?.Check() ?? []).Concat(sagas?.Connections is { IsAwaited: true }
        ? [$"calls of sagas wait because {OpenFiles.ForCalls} are under way: look for a slow service, or raise 'ulimit -n'"]
        : []);

    public IEnumerable<string> Warnings() => _sharedParts switch
    {
        { HasFailed: true } => ["shared data cannot be used at this node: its log says why"],
        { IsDiskFailing: true } => ["shared data cannot be written at this node: check its disk; its log says more"],
        { IsStalled: true, Counts: false } => ["this node's copy of shared data is new, and too few members answer to fill it"],
        _ => [],
    };

    /// <summary>Copies a leaving member's shared data, and checks that another member has its tables of read models.</summary>
    /// <returns>Why the member must stay for now; null if it may go.</returns>
    public async Task<string?> PrepareRemovalAsync(ActorSystem system, NodeId leaving)
    {
        if (_sharedParts is null)
        {
            return null;
        }

        // Asking a dead member takes time. An added member's settings may only lack the read models of the others.
        var mayHaveTables = models.Count > 0 || !_sharedParts.IsFounder;
        var problems = await Task.WhenAll(
            new SharedTransfer(_sharedParts, system).HandOverAsync(leaving),
            mayHaveTables
                ? ReadModels.Controls.ObjectionToRemovalAsync(leaving, settings.Requests.Timeout / 2)
                : Task.FromResult<string?>(null));
        return problems.FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Starts what is no part of the replicated state, and needs remoting and gossip.</summary>
    /// <param name="system">The node's.</param>
    /// <param name="members">The members as its log has them now.</param>
    public void StartShared(ActorSystem system, Func<Configuration> members, Func<ulong> ownId)
    {
        _sharedParts = new SharedParts(settings, members, ownId);
        var gate = system.ActorOf(SharedGate.Props(_sharedParts), SharedGate.Name);
        shared = new SharedData(settings, system, gate);
    }

    /// <summary>Starts the actor of registers; they stand beside the log, and follow the members that it names.</summary>
    public void StartRegisters(ActorSystem system, NodeView view, NodeFault fault, PeerDirectory peers, PeerAccess access, Func<bool> isServing, Random random)
    {
        var parts = new RegisterParts(settings, view, fault, peers, access.Resolve, isServing, Registers.Take, random);
        var actor = system.ActorOf(Props.Create(() => new RegistersActor(parts)), RegistersActor.Name);
        Registers.Connect(actor);
        view.ErasChanged = () => actor.Tell(RegisterNews.MembersChanged.Instance, ActorRefs.NoSender);
        system.EventStream.Subscribe(actor, typeof(LeadershipChanged));
        system.RegisterOnTermination(Registers.Close);
    }

    private static InvalidOperationException NotStarted() => new("the node is not started yet");
}

using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Routes;
using ActorCluster.Sagas.Running;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>Sagas. All replicas of a node have the same definitions, and share the memory and connections for their calls.</summary>
internal sealed class SagasFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new SagaKinds()];

    /// <exception cref="SettingsException">A saga file is not a valid definition.</exception>
    /// <exception cref="ArgumentException">Two definitions have the same name, or a definition has no steps.</exception>
    public static SagaRegistry RegistryOf(
        SagaSettings settings, IEnumerable<SagaDefinition> definitions, HttpClient http, CircuitBreakers breakers, ValueSerializer values)
    {
        var registry = new SagaRegistry(new HttpSteps(http, breakers) { Secrets = new SagaSecrets(settings.Secrets) }) { Values = values };
        foreach (var definition in definitions)
        {
            registry.Register(definition);
        }

        registry.AddFiles(settings);
        return registry;
    }

    public override void Start(Replica replica)
    {
        var scope = replica.Scope;
        var time = replica.Time;
        var log = Logging.GetLogger(replica.System, typeof(CodeCalls));
        var registry = replica.Node.Services.Get<SagaRegistry>();
        var signals = new Signals();
        var warnings = new SagaWarnings(time, log);
        var shared = replica.IsDefault ? null : replica.Node.Default.SagaService;
        var sagas = replica.Services.Add(new SagaService(replica.Log, registry, signals, time)
        {
            Auth = () => replica.View.Auth.Current.State,
            Calls = CallsOf(replica, warnings, time, log),
            Warnings = warnings,
            Memory = shared?.Memory ?? new MemoryBudget(replica.Settings.Memory.TransferBytes, time),
            Connections = shared?.Connections ?? new MemoryBudget(OpenFiles.ForCalls, time),
            HoldsWork = () => replica.Background.HoldsWork,
            CapacityProblem = () => replica.Log.Admission.Capacity.SagasProblem,
        });
        ActionsQuestion.Answer(replica.PeerCalls, sagas.Calls.Actions, replica.View, time);
        replica.Intercept((command, cancellation) => command.Has(Machine.Wire.Operation.StartSagaFieldNumber)
            ? sagas.StartsInCommands.TryExecute(command.Bytes, cancellation)
            : null);
        scope.OnStop(signals.Close);
        var actor = scope.ActorOf(SagasActor.Props(replica.Log, sagas, replica.Settings.Sagas, signals, replica.Breakers), SagasActor.Name);
        scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        scope.Events.Subscribe(actor, typeof(SagaTouched));
        AddTasks(replica, time);
        if (replica.IsDefault)
        {
            scope.OnStop(replica.Node.Services.Get<HttpClient>().Dispose);
        }
    }

    public override void Declare(RouteTable routes) =>
        SagaRoutes.Declare(routes.Http(RouteScope.Space, replica => new SagasApi(replica, replica.SagaService, replica.Time)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => MonitoringOf(replica).Warnings(withCauses);

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer)
    {
        var hasSagas = SagaMonitoring.CountsShownTo(Viewer.Unrestricted, replica.View).Values.Any(count => count > 0);
        return hasSagas && viewer.MayReadSome("+sagas/") ? ["sagas"] : [];
    }

    public override IEnumerable<Metric> Metrics(Replica replica) => MonitoringOf(replica).Metrics();

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) => MonitoringOf(replica).Concerns();

    public override IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer) =>
        viewer.MayRead("+sagas/") ? MonitoringOf(replica).ClusterConcerns() : [];

    private static SagaMonitoring MonitoringOf(Replica replica) =>
        new(replica.SagaService, replica.View, replica.Group, replica.Breakers, replica.Time);

    private static void AddTasks(Replica replica, TimeProvider time)
    {
        if (replica.Settings.Sagas.KeepEnded is { Ticks: > 0 } keep)
        {
            var retention = new SagaRetention(replica.Log, keep, time);
            replica.Background.Add(new("the deletion of ended sagas", TaskRole.Leader, retention.RunAsync)
            {
                First = retention.Later,
                FollowsTestClock = true,
            });
        }

        replica.Background.Add(new("the choice of a leader for stranded sagas", TaskRole.Leader, LeaderChoiceOf(replica).RunAsync));
    }

    private static CodeCalls CallsOf(Replica replica, SagaWarnings warnings, TimeProvider time, ILoggingAdapter log)
    {
        var setup = replica.System.Settings.Setup;
        var notes = DataDirectory.SagaCallsFile(replica.Settings);
        var calls = new CodeCalls(log)
        {
            Binding = replica.Scope.Binding,
            KeyPrefix = replica.Scope.KeyPrefix,
            AskMembers = () => ActionsQuestion.AskAsync(replica.PeerCalls),
            Fatal = new FatalCalls(() => replica.Platform.Disk.OpenNote(notes), warnings, time, log),
            Application = setup.Get<ApplicationLifetime>() is { HasValue: true } application ? application.Value : null,
        };
        replica.Scope.OnStop(() => calls.Fatal?.Close());
        return calls;
    }

    private static SagaLeaderChoice LeaderChoiceOf(Replica replica) =>
        new(replica.SagaService, replica.View, replica.Group, replica.PeerCalls, replica.Control, replica.UpkeepTime, replica.Scope.Log);
}

internal static class SagaFeatureServices
{
    extension(Replica replica)
    {
        public SagaService SagaService => replica.Services.Get<SagaService>();
    }
}

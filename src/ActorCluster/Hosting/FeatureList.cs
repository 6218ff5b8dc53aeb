using ActorCluster.ActorStores;
using ActorCluster.AppTables;
using ActorCluster.Archive;
using ActorCluster.Audit;
using ActorCluster.Auth;
using ActorCluster.Backups;
using ActorCluster.Breakers;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Commits;
using ActorCluster.Events;
using ActorCluster.Health;
using ActorCluster.Hosting.Dashboard;
using ActorCluster.Keys;
using ActorCluster.Members;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Registers;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Schedules;
using ActorCluster.Services;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Forwarding;
using ActorCluster.Spaces.Pausing;
using ActorCluster.Spaces.Recovery;
using ActorCluster.Subscriptions;
using ActorCluster.Timelines;
using ActorCluster.Upkeep;
using ActorCluster.Workflows;

namespace ActorCluster.Hosting;

/// <summary>The only list of a node's features.</summary>
internal static class FeatureList
{
    /// <summary>In the order in which they start.</summary>
    public static IReadOnlyList<Feature> All { get; } =
    [
        new ServingFeature(),
        new AuthFeature(),
        new AuditFeature(),
        new BreakersFeature(),
        new KeysFeature(),
        new EventsFeature(),
        new SagasFeature(),
        new WorkflowsFeature(),
        new SchedulesFeature(),
        new SubscriptionsFeature(),
        new CommitsFeature(),
        new AppTablesFeature(),
        new ServicesFeature(),
        new TimelinesFeature(),
        new ReadModelsFeature(),
        new ActorStoresFeature(),
        new SharedFeature(),
        new RegistersFeature(),
        new MembersFeature(),
        new SpaceHostingFeature(),
        new SpacesFeature(),
        new PauseFeature(),
        new SpaceRecoveryFeature(),
        new ForwardingFeature(),
        new BackupsFeature(),
        new ArchiveFeature(),
        new UpkeepFeature(),
        new RepairFeature(),
        new DiskCareFeature(),
        new StatusFeature(),
        new MonitoringFeature(),
        new DashboardFeature(),
    ];

    public static OperationCatalog Operations { get; } = new(All.SelectMany(feature => feature.Operations));

    /// <summary>Validates the application's definitions, and starts nothing.</summary>
    /// <exception cref="SettingsException">A saga file is not a valid definition.</exception>
    /// <exception cref="ArgumentException">Two definitions or two read models have the same name, or a definition has no steps.</exception>
    public static NodeDefinition Of(
        NodeSettings settings, IEnumerable<SagaDefinition> sagas, IEnumerable<ProjectionClass> projections, ValueSerializer values)
    {
        var services = new ServiceSet();
        var http = services.Add(ServiceClient.Create());
        var breakers = services.Add(new CircuitBreakers());
        services.Add(SagasFeature.RegistryOf(settings.Sagas, sagas, http, breakers, values));
        services.Add(ReadModelsFeature.ModelsOf(settings, projections));
        return new(All, Operations, services, values);
    }
}

using ActorCluster.Auth;
using ActorCluster.Breakers;
using ActorCluster.Client;
using ActorCluster.Events;
using ActorCluster.Kv;
using ActorCluster.ReadModels;
using ActorCluster.Registers;
using ActorCluster.Sagas;
using ActorCluster.Schedules;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Spaces;
using ActorCluster.Subscriptions;
using ActorCluster.Upkeep;
using ActorCluster.Workflows;

namespace ActorCluster.Hosting;

/// <summary>The only list of a node's features.</summary>
internal static class FeatureList
{
    /// <summary>Validates the definitions, and returns the features in the order in which they start.</summary>
    /// <exception cref="SettingsException">A saga file is not a valid definition.</exception>
    /// <exception cref="ArgumentException">Two definitions or two read models have the same name, or a definition has no steps.</exception>
    public static IReadOnlyList<Feature> Of(
        NodeSettings settings, IEnumerable<SagaDefinition> sagas, IEnumerable<ProjectionClass> projections, ValueSerializer values)
    {
        var http = ServiceClient.Create();
        var breakers = new CircuitBreakers();
        return
        [
            new AuthFeature(),
            new BreakersFeature(breakers),
            new KeysFeature(),
            new EventsFeature(http),
            new SagasFeature(settings.Sagas, sagas, http, breakers, values),
            new WorkflowsFeature(),
            new SchedulesFeature(),
            new SubscriptionsFeature(),
            new ReadModelsFeature(settings, projections),
            new RegistersFeature(),
            new SharedFeature(),
            new SpacesFeature(),
            new BackupsFeature(),
            new UpkeepFeature(),
            new MembersFeature(),
            new StatusFeature(),
        ];
    }
}

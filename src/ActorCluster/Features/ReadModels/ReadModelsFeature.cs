using ActorCluster.Background;
using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Routes;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Telemetry;

namespace ActorCluster.ReadModels;

/// <summary>SQL tables that follow topics, keys and sagas. Each replica builds its own from the node's definitions.</summary>
internal sealed class ReadModelsFeature : ServedFeature, IDataBesideLog
{
    /// <exception cref="ArgumentException">Two read models have the same name.</exception>
    public static IReadOnlyList<IReadModel> ModelsOf(NodeSettings settings, IEnumerable<ProjectionClass> projections)
    {
        IReadOnlyList<IReadModel> models = [.. settings.ReadModels, .. ProjectionClass.Newest(projections)];
        return models.GroupBy(model => model.Name).FirstOrDefault(same => same.Count() > 1) is { } duplicate
            ? throw new ArgumentException($"there are two read models named '{duplicate.Key}'")
            : models;
    }

    public override void Start(Replica replica)
    {
        var settings = replica.Settings;
        var models = replica.Services.Add<IReadOnlyList<IReadModel>>(
        [
            .. from model in replica.DeclaredModels
               select model is ProjectionClass code && replica.Scope.Binding is { } space ? code.In(space) : model,
        ]);
        var file = DataDirectory.ReadModelsFile(settings);
        if (settings.ReadModelStore is null)
        {
            TablesFile.Prepare(file, isAnyDeclared: models.Count > 0, replica.System.Log);
            TablesFile.KeepUndeclared(file, [.. models.Select(model => model.Name)], replica.System.Log);
        }

        var progress = new ProjectionProgress(models, settings.Requests.Timeout, replica.Time);
        var store = replica.Services.Add(StoreOf(settings, models));
        var parts = new ReadModelParts(replica, store, progress)
        {
            WatchKeys = replica.View.KeyFeed.WakeOnce,
            JsonOfSaga = SagaJson.Of,
            Values = replica.Node.Values,
            ClusterId = () => replica.View.ClusterId,
            Peers = replica.PeerCalls,
        };
        replica.Services.Add(progress);
        var positions = replica.Services.Add(new PositionReporter(parts));
        replica.Services.Add(new QueryService(file, settings.Queries.Timeout ?? settings.Requests.Timeout, parts)
        {
            MaxBytes = settings.Memory.RowBytes,
        });
        replica.Scope.ActorOf(ReadModelsActor.Props(parts, file), ReadModelsActor.Name);
        replica.PeerCalls.Answer(ModelQuestion.Question, async (question, _) => await new LocalControls(parts).AnswerAsync(question));
        if (!parts.Store.IsShared && progress.Models.Count > 0)
        {
            var donor = new TableDonor(file, progress.Time);
            replica.PeerCalls.Answer(TableDonor.Question, donor.Read);
            replica.Scope.OnStop(donor.Dispose);
        }

        if (parts.Store.IsShared && progress.Models.Count > 0)
        {
            var controls = replica.QueryService.Controls;
            replica.Background.Add(BackgroundTask.Every(
                TimeSpan.FromSeconds(2), "the comparison of read models", TaskRole.Replica, _ => controls.TakeBackAsync()));
        }

        replica.Background.Add(new("the report of the read models' positions", TaskRole.ServingReplica, async _ =>
        {
            // The first agreement carries each member's initial report.
            if (replica.Formats.HasAgreement)
            {
                await positions.ReportAsync();
            }

            return NextRun.After(TimeSpan.FromSeconds(1));
        }));
    }

    public override void Declare(RouteTable routes) =>
        ReadModelsApi.Declare(
            routes.Http(RouteScope.Space, replica => new ReadModelsApi(replica.QueryService.Controls, replica.Gate)),
            routes.Http(RouteScope.Space, replica => new QueryApi(replica.QueryService, replica.Gate, replica.Settings.Queries)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => MonitoringOf(replica).Warnings(withCauses);

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) => MonitoringOf(replica).Concerns();

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer)
    {
        if (replica.DeclaredModels.Count > 0)
        {
            yield return "models";
        }

        // The built-in tables need no read model.
        if (viewer.MayReadSome("+queries"))
        {
            yield return "query";
        }
    }

    public override IEnumerable<Metric> Metrics(Replica replica) => MonitoringOf(replica).Metrics();

    /// <summary>Checks that another member has the tables of the leaving one.</summary>
    public async Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving)
    {
        // Asking a dead member takes time, so ask only if there may be tables. If this node joined later, its settings may lack read models
        // that the other members have.
        var hasJoined = replica.IsDefault && replica.Members.Find(replica.Name)?.Id != MemberInfo.FounderId(replica.Name);
        var problem = replica.DeclaredModels.Count > 0 || hasJoined
            ? await replica.QueryService.Controls.ObjectionToRemovalAsync(leaving, replica.Settings.Requests.Timeout / 2)
            : null;
        return problem is null ? null : new(problem);
    }

    /// <summary>A backup has no tables, because read models rebuild them from their sources.</summary>
    public async Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token) =>
        new([]) { Losses = [.. (await replica.QueryService.Controls.DescribeLossesAsync()).Select(model => $"old rows of {model}")] };

    public void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders)
    {
    }

    /// <summary>Opens nothing yet.</summary>
    private static IModelStore StoreOf(NodeSettings settings, IReadOnlyList<IReadModel> models) => settings.ReadModelStore is { } shared
        ? new PostgresStore(shared, settings.Name.Name, models)
        : new SqliteStore(DataDirectory.ReadModelsFile(settings), models);

    private static ModelMonitoring MonitoringOf(Replica replica) => new(replica.QueryService, replica.Projections, replica.View);
}

internal static class ReadModelServices
{
    extension(Replica replica)
    {
        public IReadOnlyList<IReadModel> DeclaredModels =>
            replica.Services.Find<IReadOnlyList<IReadModel>>() ?? replica.Node.Services.Get<IReadOnlyList<IReadModel>>();

        public QueryService QueryService => replica.Services.Get<QueryService>();

        public PositionReporter Positions => replica.Services.Get<PositionReporter>();

        public ProjectionProgress Projections => replica.Services.Get<ProjectionProgress>();
    }
}

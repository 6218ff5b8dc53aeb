using ActorCluster.AppTables;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Settings;

namespace ActorCluster.Commits;

/// <summary>What this node knows of the places that may keep a topic's data after a forgetting.</summary>
internal sealed class DerivedCopies(IEnumerable<IReadModel> models, Func<List<KnownTable>> tables)
{
    public bool HasScheduledBackups { get; init; }

    public IEnumerable<string> ReadModelsOf(string topic) =>
        from model in models
        where model.Source.Kind == SourceKind.Topic && model.Source.Name == topic && RowErasure.ColumnOf(model) is null
        select model.Name;

    public IEnumerable<string> ProjectionsOf(string topic) => tables()
        .Where(table => table.Topic == topic && table.Report.IsProjection).Select(table => table.Report.Name).Distinct();
}

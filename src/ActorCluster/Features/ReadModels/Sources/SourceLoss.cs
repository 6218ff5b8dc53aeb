using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Sources;

/// <summary>Finds out what a source could not give to new tables any more.</summary>
/// <param name="Source">What the tables follow.</param>
/// <param name="IsMirror">Whether they show only the present, and so need no old changes.</param>
internal readonly record struct SourceLoss(ModelSource Source, bool IsMirror)
{
    public static SourceLoss Of(IReadModel model) => new(model.Source, model is ReadModelSettings { Rules.IsMirror: true });

    /// <summary>For tables that exist. Their source may be another than the one that is declared now.</summary>
    public static SourceLoss Of(ModelRecord live) => new(live.Source, live.Declaration.ToSettings() is { Rules.IsMirror: true });

    /// <summary>The last position whose change is lost; 0 for none.</summary>
    public async Task<long> ThroughAsync(ReadModelParts parts) => Source.Kind switch
    {
        SourceKind.Topic => await new TopicSource(Source.Name, parts).RemovedAsync(),
        SourceKind.Keys when !IsMirror =>
            Math.Max(0, (await parts.ReadAsync<ChangesQueryResult>(new RecentChangesQuery())).Result.View.Compacted.Value - 1),
        _ => 0,
    };

    /// <summary>What is lost, in words; null if the source has everything.</summary>
    public async Task<string?> DescribeAsync(ReadModelParts parts) => (Source.Kind, await ThroughAsync(parts)) switch
    {
        (SourceKind.Topic, > 0 and var last) => $"the events through offset {last} are removed from {Source}",
        (SourceKind.Keys, > 0 and var last) => $"the changes before revision {last + 1} are compacted",
        (SourceKind.Sagas, _) when !IsMirror && await ChangeSource.Of(Source, parts).HeadAsync(default) > 0 =>
            "deleted sagas and earlier states of sagas are not kept",
        _ => null,
    };
}

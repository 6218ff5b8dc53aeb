using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>Finds classes that do not return from a call. In SQLite they may hold the only write lock, so all read models wait.</summary>
internal sealed class BlockedProjections(IReadOnlyList<IReadModel> models)
{
    /// <summary>To be called every few seconds.</summary>
    public IEnumerable<string> Check() =>
    [
        .. from model in models.OfType<ProjectionClass>().SelectMany(newest => newest.Earlier.Append(newest))
           where model.Progress.Check()
           select $"the class of read model {model.Name} does not return from a call; in SQLite all read models may wait for it",
    ];
}

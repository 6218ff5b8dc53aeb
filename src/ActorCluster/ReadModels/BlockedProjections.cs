using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>Finds classes that do not return from a change. In SQLite they hold the only write lock, so all read models wait.</summary>
internal sealed class BlockedProjections(IReadOnlyList<IReadModel> models)
{
    private const int ChecksUntilBlocked = 3;

    private Dictionary<Change, int> _checks = new(ReferenceEqualityComparer.Instance);

    /// <summary>To be called every few seconds, by one thread at a time.</summary>
    public IEnumerable<string> Check()
    {
        var (before, warnings) = (_checks, new List<string>());
        _checks = new(ReferenceEqualityComparer.Instance);
        foreach (var model in models.OfType<ProjectionClass>().SelectMany(newest => newest.Earlier.Append(newest)))
        {
            if (model.Progress.Applying is { } change && (_checks[change] = before.GetValueOrDefault(change) + 1) > ChecksUntilBlocked)
            {
                warnings.Add($"the class of read model {model.Name} does not return from a change; in SQLite all read models wait for it");
            }
        }

        return warnings;
    }
}

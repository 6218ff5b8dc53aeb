using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>
/// A swap drops tables that the new ones do not stand in for: those of other read models whose names it takes, and its own if they
/// follow another source. It must wait if those cannot be built again.
/// </summary>
internal static class SwapGuard
{
    /// <exception cref="ProjectionException">The swap would lose such rows.</exception>
    public static async Task RequireHarmlessAsync(ReadModelParts parts, ModelRecord built)
    {
        foreach (var other in parts.Progress.Models.Where(other => !MayHaveGaps(other.Model)))
        {
            var name = other.Model.Name;
            var (live, control) = parts.Store.Use(database => (ModelRecord.Find(database, name), ModelControl.Find(database, name)));

            // With PostgreSQL, a node also builds the tables of another node's newer declaration.
            var wanted = name == built.Name ? built.Declaration.Hash : other.Declaration.Hash;
            if (live is { At.Position: > 0 } && live.Declaration.Hash != wanted
                && !(control is { IsForced: true } && control.Declaration.Hash == wanted)
                && DroppedTable(live, built) is { } table
                && await (live.Source == other.Model.Source ? SourceLoss.Of(other.Model) : SourceLoss.Of(live)).DescribeAsync(parts)
                    is { } lost)
            {
                throw new ProjectionException(
                    $"it would replace table {table} of read model {name}, whose rows could be lost because {lost}. Go back to the old "
                    + $"declarations, or accept the loss with 'actorcluster readmodel rebuild {name} --force'",
                    null);
            }
        }
    }

    private static string? DroppedTable(ModelRecord live, ModelRecord built) => live.Name == built.Name
        ? live.Tables.FirstOrDefault(table => live.Source != built.Source && !table.StartsWith('_'))
        : live.Tables.Intersect(built.Tables, StringComparer.OrdinalIgnoreCase).FirstOrDefault();

    private static bool MayHaveGaps(IReadModel model) => model is ProjectionClass { Declaration.RebuildsWithGaps: true };
}

using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>A swap drops the tables of other read models whose names it takes. It must wait if those cannot be built again.</summary>
internal static class SwapGuard
{
    /// <exception cref="ProjectionException">The swap would lose rows of another read model.</exception>
    public static async Task RequireHarmlessAsync(ReadModelParts parts, ModelRecord built)
    {
        foreach (var other in parts.Progress.Models.Where(other => other.Model.Name != built.Name && !MayHaveGaps(other.Model)))
        {
            var name = other.Model.Name;
            var (live, control) = parts.Store.Use(database => (ModelRecord.Find(database, name), ModelControl.Find(database, name)));
            if (live is { At.Position: > 0 } && live.Declaration.Hash != other.Declaration.Hash && live.Source == other.Model.Source
                && !(control is { IsForced: true } && control.Declaration.Hash == other.Declaration.Hash)
                && live.Tables.Intersect(built.Tables, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } table
                && await new LocalControls(parts).LostAsync(other.Model) is { } lost)
            {
                throw new ProjectionException(
                    $"it would replace table {table} of read model {name}, whose rows could be lost because {lost}. Go back to the old "
                    + $"declarations, or accept the loss with 'actorcluster readmodel rebuild {name} --force'",
                    null);
            }
        }
    }

    private static bool MayHaveGaps(IReadModel model) => model is ProjectionClass { Declaration.RebuildsWithGaps: true };
}

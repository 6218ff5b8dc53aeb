using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Controls;

/// <summary>
/// A swap drops tables that the new ones do not stand in for: those of other read models whose names it takes, and its own if they
/// follow another source. It must wait if those cannot be built again.
/// </summary>
internal static class SwapGuard
{
    /// <exception cref="ProjectionException">The swap would lose such rows.</exception>
    public static async Task RequireHarmlessAsync(ReadModelParts parts, ModelRecord built)
    {
        foreach (var live in parts.Store.Use(database => ModelRecord.Parse(database.Rows(ModelRecord.Select))))
        {
            if (live.At.Position > 0 && DroppedTable(live, built) is { } table && await UnacceptedLossAsync(parts, live, built) is { } lost)
            {
                throw new ProjectionException(
                    $"it would replace table {table} of read model {live.Name}, whose rows could be lost because {lost}. Go back to the "
                    + $"old declarations, or accept the loss with 'actorcluster readmodel rebuild {live.Name} --force'",
                    null);
            }
        }
    }

    private static async Task<string?> UnacceptedLossAsync(ReadModelParts parts, ModelRecord live, ModelRecord built)
    {
        var control = parts.Store.Use(database => ModelControl.Find(database, live.Name));
        var own = parts.Progress.Find(live.Name);

        // With PostgreSQL the change may be another node's. This node's own may not be announced yet.
        Declaration?[] wishes = live.Name == built.Name ? [built.Declaration] : [control?.Declaration, own?.Declaration];
        if (Array.Find(wishes, wish => wish is not null && wish.Hash != live.Declaration.Hash) is not { } wanted
            || (control is { IsForced: true } && control.Declaration.Hash == wanted.Hash))
        {
            return null;
        }

        var model = own is null ? wanted.ToSettings() : wanted.Resolve(own.Model);
        return model is ProjectionClass { Declaration.RebuildsWithGaps: true }
            ? null
            : await (model?.Source == live.Source ? SourceLoss.Of(model) : SourceLoss.Of(live)).DescribeAsync(parts);
    }

    private static string? DroppedTable(ModelRecord live, ModelRecord built) => live.Name == built.Name
        ? live.Tables.FirstOrDefault(table => live.Source != built.Source && !table.StartsWith('_'))
        : live.Tables.Intersect(built.Tables, StringComparer.OrdinalIgnoreCase).FirstOrDefault();
}

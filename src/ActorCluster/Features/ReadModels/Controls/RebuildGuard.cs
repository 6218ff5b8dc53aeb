using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Controls;

/// <summary>Decides whether new tables would lack a part of what the live ones hold. Pure.</summary>
internal static class RebuildGuard
{
    /// <summary>Whether the new tables must have all that the live ones have.</summary>
    public static bool Applies(ModelControl control, ModelRecord live, ReadModelTable next) =>
        !control.IsForced && !next.IsMirror && !next.RebuildsWithGaps && live.Source == next.Record.Source;

    /// <summary>Why a rebuild must not take its next batch; null if it may.</summary>
    /// <param name="lacksSagas">The live tables have sagas that are deleted, and have not heard of that.</param>
    public static string? Objection(ModelControl control, ModelRecord? live, ReadModelTable next, ChangeBatch batch, bool lacksSagas)
    {
        if (live is null || !Applies(control, live, next))
        {
            return null;
        }

        var lost = live.Source.Kind switch
        {
            SourceKind.Sagas => lacksSagas || live.At.Mark == SagaSource.HasDeletions ? "sagas were deleted" : null,
            _ when batch.Missed is null || live.At.Position <= next.Record.At.Position => null,
            SourceKind.Topic => $"events were removed from {live.Source}",
            _ => "old versions of keys were compacted",
        };
        return lost is null ? null
            : $"rows could be lost, because {lost}. The old tables stay: go back to their declaration, "
                + $"or accept the loss with 'actorcluster readmodel rebuild {live.Name} --force'";
    }
}

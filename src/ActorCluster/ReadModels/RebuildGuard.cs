using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>Decides whether new tables would lack a part of what the live ones hold. Pure.</summary>
internal static class RebuildGuard
{
    /// <summary>Why a rebuild must not take its next batch; null if it may.</summary>
    public static string? Objection(ModelControl control, ModelRecord? live, ReadModelTable next, ChangeBatch batch)
    {
        if (control.IsForced || next.IsMirror || next.RebuildsWithGaps || live?.Source != next.Record.Source)
        {
            return null;
        }

        var lost = live.Source.Kind switch
        {
            SourceKind.Sagas => live.At.Mark == SagaSource.HasDeletions ? "sagas were deleted" : null,
            _ when batch.Missed is null || live.At.Position <= next.Record.At.Position => null,
            SourceKind.Topic => $"events were removed from {live.Source}",
            _ => "old versions of keys were compacted",
        };
        return lost is null ? null
            : $"rows could be lost, because {lost}. The old tables stay: go back to their declaration, "
                + $"or accept the loss with 'actorcluster readmodel rebuild {live.Name} --force'";
    }
}

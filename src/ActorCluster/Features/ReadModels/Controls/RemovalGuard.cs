using ActorCluster.Client;
using ActorCluster.Core;

namespace ActorCluster.ReadModels.Controls;

/// <summary>
/// Decides whether a member's SQLite tables hold something that neither the sources nor another member has. A new member votes before
/// its <see cref="TableAdoption"/> is done, or may not declare the read model at all. Pure.
/// </summary>
internal static class RemovalGuard
{
    /// <summary>Why the member must stay; null if it may go. A silent member cannot be helped, and may go.</summary>
    public static string? Objection(NodeId leaving, IReadOnlyList<(NodeId Node, ModelAnswer? Answer)> answers)
    {
        var own = answers.FirstOrDefault(each => each.Node == leaving).Answer;
        var others = answers.Where(each => each.Node != leaving).Select(each => each.Answer).OfType<ModelAnswer>();
        if (own?.Code is not null)
        {
            return $"{leaving} cannot tell yet what its read models hold";
        }

        var only = own?.Models.FirstOrDefault(model =>
            Irreplaceable(own, model, own.LostThrough.GetValueOrDefault(model.Name)) is > 0 and var through
            && !others.Any(other => HasCopy(other, own, model, through)));
        return only is null ? null
            : $"only {leaving} has the rows of read model {only.Name} whose source is gone. "
                + "Another member copies them if it declares that read model alike and starts without read-models.db: "
                + "see 'actorcluster readmodel list', and repeat this. "
                + $"To give them up, restart {leaving} without the declaration";
    }

    /// <summary>Unfit and removed events count alike, and another declaration finds other events unfit.</summary>
    private static bool HasCopy(ModelAnswer other, ModelAnswer own, ReadModelReport model, long through)
    {
        return other.Models.Any(copy => (copy.Name, copy.Source, copy.From) == (model.Name, model.Source, model.From)
            && copy.Position >= through && copy.Skipped <= (IsAlike(copy) ? model.Skipped : 0));

        bool IsAlike(ReadModelReport copy) =>
            other.RowHashes.TryGetValue(model.Name, out var theirs) && own.RowHashes.TryGetValue(model.Name, out var ours)
                ? theirs == ours
                : copy.Declaration == model.Declaration;
    }

    /// <summary>The last position that the tables have taken and the source has lost. Tables that are not open yet may have all.</summary>
    private static long Irreplaceable(ModelAnswer own, ReadModelReport model, long lostThrough) =>
        model.State == "starting" || own.Unopened.Contains(model.Name) ? lostThrough : Math.Min(lostThrough, model.Position);
}

using ActorCluster.Client;
using ActorCluster.Core;

namespace ActorCluster.ReadModels;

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
        var others = answers.Where(each => each.Node != leaving).SelectMany(each => each.Answer?.Models ?? []).ToLookup(each => each.Name);
        var only = own?.Models.FirstOrDefault(model =>
            own.LostThrough.GetValueOrDefault(model.Name) is var lost && Math.Min(lost, model.Position) > model.Skipped
            && !others[model.Name].Any(other => HasAllOf(other, model, lost)));
        return only is null ? null
            : $"only {leaving} has the rows of read model {only.Name} whose source is gone. "
                + (others.Contains(only.Name)
                    ? "Repeat this once 'actorcluster readmodel list' shows them at another member"
                    : "Declare it at another member, and start that one without read-models.db")
                + $"; or give them up with 'actorcluster readmodel rebuild {only.Name} --force'";
    }

    /// <summary>Tables that are ahead may have skipped the events in between for their content.</summary>
    private static bool HasAllOf(ReadModelReport other, ReadModelReport model, long lostThrough) =>
        other.Position >= Math.Min(lostThrough, model.Position)
        && (other.Declaration != model.Declaration || other.Skipped - model.Skipped <= Math.Max(0, other.Position - model.Position));
}

using ActorCluster.ActorStores.Wire;
using ActorCluster.Core.ActorStores;

namespace ActorCluster.ActorStores;

/// <summary>The room that a node grants one command of persistent actors. The limits go into the log with it.</summary>
/// <param name="Limits">The node's settings.</param>
/// <param name="GrowthProblem">Why the node has no room; null if it has.</param>
internal readonly record struct ActorRoom(ActorLimits Limits, string? GrowthProblem)
{
    public static ActorRoom Of(Replica replica) => new(replica.Settings.Actors, replica.Log.Admission.Capacity.GrowthProblem);

    /// <summary>Writes the limits into the changes.</summary>
    public void Limit(Changes changes)
    {
        // Each ID stays in the heap. Under a quota of one byte, deletions and repeats of applied writes still succeed.
        changes.QuotaBytes = GrowthProblem is null ? Limits.QuotaBytes : 1;
        changes.MaxBytesPerId = Limits.MaxBytesPerId;
    }

    /// <summary>Names a full heap as the reason for refusals, in place of the quota of one byte.</summary>
    public void Explain(Outcomes outcomes)
    {
        foreach (var refused in outcomes.Items.Where(outcome => outcome.Code == Client.ErrorCodes.NoSpace))
        {
            refused.Message = GrowthProblem ?? refused.Message;
        }
    }
}

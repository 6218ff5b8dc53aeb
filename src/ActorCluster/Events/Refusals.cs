using ActorCluster.Core;
using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>
/// Keeps a repeated refusal from counting for the next delivery of its events. An entry of the log names no delivery, so the node compares
/// them before it writes one. That works whatever release the other nodes run.
/// </summary>
internal static class Refusals
{
    /// <summary>
    /// Refuses the events if the member holds each in the given delivery, and otherwise none. A refusal of 1 and 2 of one key counts no
    /// delivery for 2, so only 1 shows that a request is a repetition.
    /// </summary>
    public static async Task<TopicChanged> RefuseAsync(
        this GroupCalls calls, SettleEvents refusal, IReadOnlyList<int> deliveries, CancellationToken cancellationToken)
    {
        if ((calls.Check(refusal) ?? Check(refusal, deliveries)) is { } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }

        // This entry settles nothing. Unlike a linearizable read, it also waits for an earlier copy that is in the log but not committed.
        var barrier = refusal with { Outcome = Settlement.Release, Offsets = [long.MaxValue], Reason = "" };
        var unchanged = await calls.ChangeAsync(barrier, cancellationToken);
        var query = new HeldDeliveriesQuery(refusal.Topic, refusal.Group, refusal.Member, refusal.Offsets);
        var held = await calls.AskAsync<HeldDeliveries>(query, Consistency.Local, cancellationToken);
        long[] notHeld = [.. refusal.Offsets.Where((_, i) => held.Deliveries[i] != deliveries[i])];
        return notHeld.Length > 0 ? unchanged with { NotHeld = notHeld } : await calls.ChangeAsync(refusal, cancellationToken);
    }

    private static Rejection? Check(SettleEvents settle, IReadOnlyList<int> deliveries)
    {
        var problem = settle.Outcome != Settlement.Refuse ? "only refuse takes deliveries"
            : settle.UpTo > 0 ? "deliveries go with offsets: leave out upTo"
            : deliveries.Count != settle.Offsets.Count ? "give one number in deliveries for each offset"
            : deliveries.Any(delivery => delivery < 1) ? "deliveries count from 1"
            : null;
        return problem is null ? null : new(RejectionReason.Invalid, problem);
    }
}

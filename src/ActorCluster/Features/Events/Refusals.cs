using ActorCluster.Core.Events;
using ActorCluster.Machine;

namespace ActorCluster.Events;

/// <summary>
/// Keeps a repeated refusal from counting for the next delivery of its events. The rules compare the deliveries. While a
/// member of an earlier release runs, the node compares them before it writes the entry.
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
        var named = refusal with { Deliveries = deliveries };
        if (calls.Check(named) is { } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }

        if (await CanNameDeliveriesAsync(calls, cancellationToken))
        {
            return await calls.ChangeAsync(named, cancellationToken);
        }

        // This entry settles nothing. Unlike a linearizable read, it also waits for an earlier copy that is in the log but not committed.
        var barrier = refusal with { Outcome = Settlement.Release, Offsets = [long.MaxValue], Reason = "" };
        var unchanged = await calls.ChangeAsync(barrier, cancellationToken);
        var query = new HeldDeliveriesQuery(refusal.Topic, refusal.Group, refusal.Member, refusal.Offsets);
        var held = await calls.AskAsync<HeldDeliveries>(query, Consistency.Local, cancellationToken);
        long[] notHeld = [.. refusal.Offsets.Where((_, i) => held.Deliveries[i] != deliveries[i])];
        return notHeld.Length > 0 ? unchanged with { NotHeld = notHeld } : await calls.ChangeAsync(refusal, cancellationToken);
    }

    private static async Task<bool> CanNameDeliveriesAsync(GroupCalls calls, CancellationToken cancellationToken)
    {
        try
        {
            return await calls.Replica.CanUseFormatAsync(LogFormat.CheckedOutcomes, cancellationToken);
        }
        catch (ReadUnavailableException alone)
        {
            throw new CommandFailedException(new() { Code = Machine.Wire.Failure.Types.Code.Unavailable, Message = alone.Message });
        }
    }
}

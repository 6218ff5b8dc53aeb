using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Repair;
using ActorCluster.Peers;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Replaces this node's state with another member's snapshot. The journal stays, so the member keeps its promises and votes meanwhile. The
/// snapshot must include every entry that the state machine has taken, because the log may no longer hold them.
/// </summary>
internal sealed class StateRefetch(
    IPeerCalls peers, ISnapshotFolder folder, LogMaintenance maintenance, LogActors actors, TimeProvider time, ILoggingAdapter logger)
{
    private const int OfferTimeoutMs = 5000;
    private const int OfferPauseMs = 250;

    public async Task<StepOutcome> RunAsync(CancellationToken stopping)
    {
        var areAllDamaged = true;
        foreach (var member in peers.Others)
        {
            try
            {
                var offer = await OfferAsync(member, new(1), stopping);
                areAllDamaged &= offer is { Size: 0 };

                // A state that still works keeps serving during the first copy. The second one takes only newer files.
                if (await FetchAsync(member, offer, isFinal: false, stopping) is not null && await ReplaceAsync(member, stopping))
                {
                    logger.Warning("The damaged state is replaced with that of {0}.", member);
                    return StepOutcome.Done;
                }
            }
            finally
            {
                actors.StateMachine.Tell(new StateControl.Resume());
                actors.Snapshots.Tell(new SnapshotMessage.FetchEnded());
            }
        }

        return areAllDamaged ? StepOutcome.NoGoodCopy : StepOutcome.Failed;
    }

    private async Task<bool> ReplaceAsync(NodeId member, CancellationToken stopping)
    {
        var taken = await maintenance.PauseAsync(stopping);
        var own = new SnapshotFiles(folder).List().Select(id => id.Last.Index).Append(taken).Max();
        var offer = await OfferAsync(member, own, stopping);
        if (await FetchAsync(member, offer, isFinal: true, stopping) is not { Info: { } info, State: { } state })
        {
            return false;
        }

        await actors.StateMachine.Ask(new StateControl.Replace(info, state), stopping);
        return true;
    }

    private async Task<SnapshotMessage.Loaded?> FetchAsync(NodeId member, SnapshotOffer? offer, bool isFinal, CancellationToken stopping)
    {
        if (offer is not { Size: > 0 })
        {
            return null;
        }

        var info = new SnapshotInfo(new(new(new(offer.Term), new(offer.Index))), Configuration.None, offer.Size, offer.Checksum);
        object progress = 0L;
        while (progress is long offset
            && (await peers.AskAsync(member, UpkeepQuestions.Bytes, new(offset))).Value is [_, ..] bytes)
        {
            progress = await actors.Snapshots.Ask(new SnapshotMessage.Fetched(new(info, offset, bytes), isFinal), stopping);
        }

        return progress as SnapshotMessage.Loaded;
    }

    /// <summary>The member may have to write the snapshot first.</summary>
    private async Task<SnapshotOffer?> OfferAsync(NodeId member, LogIndex through, CancellationToken stopping)
    {
        for (var end = time.NowMs + OfferTimeoutMs; time.NowMs < end;)
        {
            if ((await peers.AskAsync(member, UpkeepQuestions.Offer, new(through.Value))).Value is { } offer)
            {
                return offer;
            }

            await time.DelayAsync(OfferPauseMs, stopping);
        }

        return null;
    }
}

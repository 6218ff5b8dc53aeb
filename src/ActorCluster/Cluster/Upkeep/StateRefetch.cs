using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Replaces this node's state with another member's snapshot. The journal stays, so the member keeps its promises and votes meanwhile. The
/// snapshot must include every entry that the state machine has taken, because the log may no longer hold them.
/// </summary>
internal sealed class StateRefetch(Replica replica, CancellationToken stopping)
{
    private const int OfferTimeoutMs = 5000;
    private const int OfferPauseMs = 250;

    /// <summary>Whether every other member has reported damage of its own in the last attempt.</summary>
    public bool IsHopeless { get; private set; }

    public async Task<bool> TryAsync()
    {
        IsHopeless = true;
        foreach (var member in replica.PeerCalls.Others)
        {
            try
            {
                // A state that still works keeps serving during the first copy. The second one takes only newer files.
                if (await FetchAsync(member, new(1), isFinal: false) is not null && await ReplaceAsync(member))
                {
                    replica.Scope.Log.Warning("The damaged state is replaced with that of {0}.", member);
                    return true;
                }
            }
            finally
            {
                replica.Log.Actors.StateMachine.Tell(new StateControl.Resume());
                replica.Log.Actors.Snapshots.Tell(new SnapshotMessage.FetchEnded());
            }
        }

        return false;
    }

    private async Task<bool> ReplaceAsync(NodeId member)
    {
        var taken = await replica.Maintenance.PauseAsync(stopping);
        var own = new SnapshotFiles(replica.Log.Snapshots).List().Select(id => id.Last.Index).Append(taken).Max();
        if (await FetchAsync(member, own, isFinal: true) is not { Info: { } info, State: { } state })
        {
            return false;
        }

        await replica.Log.Actors.StateMachine.Ask(new StateControl.Replace(info, state), stopping);
        return true;
    }

    private async Task<SnapshotMessage.Loaded?> FetchAsync(NodeId member, LogIndex through, bool isFinal)
    {
        var offer = await OfferAsync(member, through);
        IsHopeless &= offer is { Size: 0 };
        if (offer is not { Size: > 0 })
        {
            return null;
        }

        var info = new SnapshotInfo(new(new(new(offer.Term), new(offer.Index))), Configuration.None, offer.Size, offer.Checksum);
        object progress = 0L;
        while (progress is long offset
            && (await replica.PeerCalls.AskAsync(member, UpkeepQuestions.Bytes, new(offset))).Value is [_, ..] bytes)
        {
            progress = await replica.Log.Actors.Snapshots.Ask(new SnapshotMessage.Fetched(new(info, offset, bytes), isFinal), stopping);
        }

        return progress as SnapshotMessage.Loaded;
    }

    /// <summary>The member may have to write the snapshot first.</summary>
    private async Task<SnapshotOffer?> OfferAsync(NodeId member, LogIndex through)
    {
        for (var end = replica.Log.NowMs + OfferTimeoutMs; replica.Log.NowMs < end;)
        {
            if ((await replica.PeerCalls.AskAsync(member, UpkeepQuestions.Offer, new(through.Value))).Value is { } offer)
            {
                return offer;
            }

            await replica.Log.DelayAsync(OfferPauseMs, stopping);
        }

        return null;
    }
}

using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Peers;
using ActorCluster.Replication;
using ActorCluster.Runtime;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster;

/// <summary>Runs a <see cref="LogRepair"/>: asks the other members for this replica's lost entries, and answers their questions.</summary>
internal sealed class JournalRepair
{
    private static readonly Question<Wanted, byte[]> Entries = new("journal-repair", TimeSpan.FromSeconds(2));
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(20, 2000);

    private readonly Lock _gate = new();
    private readonly Replica _replica;
    private LogRepair? _running;

    public JournalRepair(Replica replica)
    {
        _replica = replica;
        replica.PeerCalls.Answer(Entries, (wanted, _) => OfferAsync(new(new(wanted.Term), new(wanted.Index))));
    }

    /// <summary>Waits as long as it takes, because this member's intact entries may be the last copies.</summary>
    public async Task RunAsync(MemberMessage.JournalDamaged damaged, IActorRef journal, CancellationToken stopping)
    {
        if (await RebuildAsync(damaged, stopping) is { } events)
        {
            journal.Tell(new JournalRebuilt(events), ActorRefs.NoSender);
            return;
        }

        if (damaged.Damage.IsUnreadable)
        {
            // No peer can help, but the disk may work again later.
            journal.Tell(new Status.Failure(new IOException(damaged.Damage.Problem)), ActorRefs.NoSender);
            return;
        }

        var what = DataErrorMessages.Damaged(_replica.Settings, $"The journal cannot be read: {damaged.Damage.Problem}");
        _replica.Fault.Report(what, null, NodeFailureKind.Damaged);
    }

    /// <returns>The events of the repaired journal; null if there can be none.</returns>
    private async Task<IReadOnlyList<JournalEvent>?> RebuildAsync(MemberMessage.JournalDamaged damaged, CancellationToken stopping)
    {
        var (repair, damage) = damaged;
        if (repair.IsAlone)
        {
            return repair.Rebuild() ?? (damage.EndsEarly ? RebuildWithLoss(repair) : null);
        }

        var members = repair.Promises.Members.Members.Concat(repair.Promises.Known.Members).Select(member => member.Name);
        NodeId[] peers = [.. members.Except([_replica.Name])];
        if (peers.Length == 0 || !_replica.Settings.Repair.IsAutomatic)
        {
            return repair.Rebuild();
        }

        _replica.Scope.Log.Warning("{0}. This member takes no part until it has those entries again", damage.Problem);
        Volatile.Write(ref _running, repair);
        try
        {
            return await FetchAsync(repair, peers, stopping);
        }
        finally
        {
            Volatile.Write(ref _running, null);
            _replica.View.JournalDamage = null;
        }
    }

    /// <summary>The files of the only voter end too early, for example in a copy that was made while it ran.</summary>
    private IReadOnlyList<JournalEvent>? RebuildWithLoss(LogRepair repair)
    {
        var kept = repair.AcceptLossAfter(repair.LastRecovered);
        if (repair.Rebuild() is not { } events)
        {
            return null;
        }

        _replica.View.JournalLoss = AppliedMark.LossOf(kept.Index.Next, repair.Promises.Last.Index);
        _replica.Scope.Log.Error("{0}", _replica.View.JournalLoss);
        return events;
    }

    private async Task<IReadOnlyList<JournalEvent>> FetchAsync(LogRepair repair, NodeId[] peers, CancellationToken stopping)
    {
        var asked = peers;
        for (var fruitless = 0; ; await _replica.Log.DelayAsync((int)Pauses.After(fruitless + 1).TotalMilliseconds, stopping))
        {
            var missing = repair.Missing;
            _replica.View.JournalDamage = $"the journal has lost entry {missing[0]}, so this member takes no part until another one "
                + "sends it. Start all members. If none has the entry, restore the fullest backup that "
                + "'actorcluster snapshot salvage --force' makes of them";
            var offers = repair.Rebuild() is null ? await AskAsync(asked, missing) : [];
            lock (_gate)
            {
                // A silent peer delays each round, so only the helpful ones are asked again, until they have no more.
                var helpful = offers.Where(each => each.Offer.Piece.Entries.Count > 0).Select(each => each.From).Take(1).ToArray();
                var hasNew = (helpful.Length > 0 || asked == peers) && repair.Add(offers);
                asked = hasNew ? helpful : peers;
                fruitless = hasNew ? 0 : fruitless + 1;
            }

            if (repair.Rebuild() is { } events)
            {
                return events;
            }
        }
    }

    private async Task<List<(NodeId From, LogOffer Offer)>> AskAsync(NodeId[] peers, IReadOnlyList<EntryId> missing)
    {
        var questions =
            from peer in peers
            from id in missing
            select (peer, _replica.PeerCalls.AskAsync(peer, Entries, new Wanted(id.Term.Value, id.Index.Value)));
        List<(NodeId, LogOffer)> offers = [];
        foreach (var (peer, reply) in questions.ToList())
        {
            if ((await reply).Value is [_, ..] bytes)
            {
                offers.Add((peer, LogOffer.Decode(bytes)));
            }
        }

        return offers;
    }

    private async Task<byte[]?> OfferAsync(EntryId wanted)
    {
        if (Volatile.Read(ref _running) is { } repair)
        {
            lock (_gate)
            {
                return repair.Offer(wanted).Encode();
            }
        }

        var offer = await ScheduledAsk.SendAsync(_replica.System, _replica.Log.Role, new RoleMessage.ReadOffer(wanted), Entries.Timeout);
        return (offer as LogOffer)?.Encode();
    }

    private sealed record Wanted(long Term, long Index);
}

using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Peers;
using ActorCluster.Replication;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replicas;

/// <summary>Runs a <see cref="LogRepair"/>: asks the other members for this replica's lost entries, and answers their questions.</summary>
internal sealed class JournalRepair(
    NodeSettings settings, IPeerCalls calls, LogActors actors, NodeFault fault, LostWrites losses, LogScope scope, TimeProvider time)
{
    public static readonly Question<Wanted, byte[]> Entries = new("journal-repair", TimeSpan.FromSeconds(2));

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(20, 2000);

    private readonly Lock _gate = new();
    private LogRepair? _running;

    /// <summary>Names the lost entry for which this member waits; otherwise null.</summary>
    public string? Damage { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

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

        var what = DataErrorMessages.Damaged(settings, $"The journal cannot be read: {damaged.Damage.Problem}");
        fault.Report(what, null, NodeFailureKind.Damaged);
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
        NodeId[] peers = [.. members.Except([calls.Self])];
        if (peers.Length == 0 || !settings.Repair.IsAutomatic)
        {
            return repair.Rebuild();
        }

        scope.Log.Warning("{0}. This member takes no part until it has those entries again", damage.Problem);
        Volatile.Write(ref _running, repair);
        try
        {
            return await FetchAsync(repair, peers, stopping);
        }
        finally
        {
            Volatile.Write(ref _running, null);
            Damage = null;
        }
    }

    /// <summary>The files of the only voter end too early, for example in a copy that was made while it ran.</summary>
    private IReadOnlyList<JournalEvent>? RebuildWithLoss(LogRepair repair)
    {
        var kept = repair.AcceptLossAfter(repair.LastRecovered);
        return repair.Rebuild() is { } events && losses.Admit(LostWrites.OfEntries(kept.Index.Next, repair.Promises.Last.Index))
            ? events
            : null;
    }

    private async Task<IReadOnlyList<JournalEvent>> FetchAsync(LogRepair repair, NodeId[] peers, CancellationToken stopping)
    {
        var asked = peers;
        for (var fruitless = 0; ; await Task.Delay(Pauses.After(fruitless + 1), time, stopping))
        {
            var missing = repair.Missing;
            Damage = $"the journal has lost entry {missing[0]}, so this member takes no part until another one "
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
            select (peer, calls.AskAsync(peer, Entries, new Wanted(id.Term.Value, id.Index.Value)));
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

    /// <summary>Answers <see cref="Entries"/>.</summary>
    public async Task<byte[]?> OfferAsync(Wanted question)
    {
        var wanted = new EntryId(new(question.Term), new(question.Index));
        if (Volatile.Read(ref _running) is { } repair)
        {
            lock (_gate)
            {
                return repair.Offer(wanted).Encode();
            }
        }

        var offer = await ScheduledAsk.SendAsync(scope.System, actors.Role, new RoleMessage.ReadOffer(wanted), Entries.Timeout);
        return (offer as LogOffer)?.Encode();
    }

    public sealed record Wanted(long Term, long Index);
}

namespace ActorCluster.Core.Events.Groups;

/// <content>What becomes of events that were handed out: done, tried again, or dead letters.</content>
internal sealed partial class ConsumerGroup
{
    private const int MaxHistory = 10;
    private const int MaxReasonLength = 500;
    private const int MaxDeadLetters = 100_000;

    /// <summary>The dead letters that can be redriven, by their offset in this topic.</summary>
    public SortedDictionary<long, DeadLetter> DeadLetters { get; } = [];

    public string DeadLetterTopic => Options.DeadLetterTopic ?? DeadLetterEvents.DefaultTopic(topic.Name, name);

    /// <summary>Repeating an acknowledgement or a refusal is no error.</summary>
    public Rejection? Check(SettleEvents settle)
    {
        var member = Members.Find(settle.Member);
        var problem = member?.Generation != settle.Generation
            ? $"is fenced: its generation {settle.Generation} has ended, and its events are handed out again"
            : settle is { Outcome: Settlement.Acknowledge or Settlement.Extend, UpTo: < 1 }
                && settle.Offsets.All(offset => IsNotHeld(member, offset))
            ? $"does not hold offset {settle.Offsets[0]}: its time is over, or it or an earlier event of its key was given back"
            : null;
        return problem is null
            ? null
            : new(RejectionReason.Conflict, $"member '{settle.Member}' of group '{name}' of topic '{topic.Name}' {problem}; receive again");
    }

    public Rejection? Check(RedriveGroup redrive) => redrive.Offsets.Where(offset => !DeadLetters.ContainsKey(offset))
        .Select(offset => new Rejection(
            RejectionReason.NotFound, $"offset {offset} of topic '{topic.Name}' is no dead letter of group '{name}'"))
        .FirstOrDefault();

    public HeldDeliveries DeliveriesAt(string member, IEnumerable<long> offsets) =>
        new([.. offsets.Select(offset => Backlog.Find(offset) is { } open && open.Holder?.Name == member ? open.Deliveries : 0)]);

    public TopicChanged Settle(SettleEvents settle, long nowUnixMs)
    {
        var member = Members.Find(settle.Member)!;
        member.HeardUnixMs = nowUnixMs;
        if (settle.Deliveries is { } named && InOtherDeliveries(settle, named) is [_, ..] outdated)
        {
            return new TopicChanged(Position) { NotHeld = outdated };
        }

        long[] notHeld = [.. settle.Offsets.Where(offset => IsNotHeld(member, offset))];
        long[] held = [.. member.Held.TakeWhile(each => each <= settle.UpTo).Union(settle.Offsets.Where(member.Held.Contains)).Order()];
        var attempt = new FailedAttempt(nowUnixMs, member.Name, Shorten(settle.Reason), IsSilent: false);
        foreach (var open in held.Select(offset => Backlog[offset]))
        {
            // An event without a holder was just taken back with an earlier one of its key.
            switch (settle.Outcome)
            {
                case Settlement.Acknowledge:
                    Backlog.Remove(open);
                    break;
                case Settlement.Extend:
                    Backlog.Set(open, member, nowUnixMs + (settle.DelayMs ?? Options.RedeliverAfterMs));
                    break;
                case Settlement.Release when open.Holder is not null:
                    Uncount(open);
                    Backlog.TakeBack(open, settle.DelayMs > 0 ? nowUnixMs + settle.DelayMs.Value : 0);
                    break;
                case Settlement.Refuse when open.Holder is not null:
                case Settlement.DeadLetter:
                    Uncount(open.Next);
                    Fail(open, attempt, settle.DelayMs, isFinal: settle.Outcome == Settlement.DeadLetter, nowUnixMs);
                    break;
            }
        }

        WakeMembers();
        return new TopicChanged(Position) { Count = held.Length, NotHeld = notHeld };
    }

    /// <summary>Ends back-offs, takes back overdue events, and dismisses members that are silent or let all their events expire.</summary>
    public void Expire(long nowUnixMs)
    {
        HashSet<GroupMember> late = [];
        while (Backlog.NextDue is { } open && open.DueUnixMs <= nowUnixMs)
        {
            if (open.Holder is { } holder)
            {
                late.Add(holder);
                FailSilently(open, "not acknowledged in time", delayMs: null, open.DueUnixMs, nowUnixMs);
            }
            else
            {
                Backlog.Set(open, null, 0);
            }
        }

        Dismiss([.. Members.All.Where(member => SessionEndOf(member) <= nowUnixMs || (member.Held.Count == 0 && late.Contains(member)))]);
        if (Interests.Expire(nowUnixMs))
        {
            InterestsChanged();
            WakeMembers();
        }
    }

    public TopicChanged Redrive(RedriveGroup redrive)
    {
        var (count, before) = (0, DeadLetters.Count);
        foreach (var offset in redrive.Offsets.Count > 0 ? redrive.Offsets.Distinct().Order().ToList() : [.. DeadLetters.Keys])
        {
            DeadLetters.Remove(offset, out var copy);
            var isKept = !redrive.Discard && (offset >= topic.Log.First || copy!.Offset >= topic.Store.TopicOf(copy.Topic).Log.First);
            count += isKept || redrive.Discard ? 1 : 0;
            switch (Backlog.Find(offset))
            {
                case { } blocking when isKept:
                    (blocking.Deliveries, blocking.Failures, blocking.History) = (0, 0, []);
                    Backlog.SetBlocking(blocking, false);
                    break;
                case { } blocking:
                    Backlog.Remove(blocking);
                    break;
                case null when isKept:
                    Backlog.Add(new OpenEvent(offset, copy!.Key) { Copy = copy });
                    break;
            }
        }

        return new TopicChanged(Position) { Count = count, Gone = before - DeadLetters.Count - count };
    }

    /// <summary>Events that a member gives back untried have not been delivered.</summary>
    private static void Uncount(OpenEvent? first)
    {
        for (var open = first; open?.Holder is not null; open = open.Next)
        {
            open.Deliveries--;
        }
    }

    private static string Shorten(string reason) => reason.Length switch
    {
        0 => "refused",
        <= MaxReasonLength => reason,
        _ => reason[..(char.IsLowSurrogate(reason[MaxReasonLength]) ? MaxReasonLength - 1 : MaxReasonLength)],
    };

    private long[] InOtherDeliveries(SettleEvents settle, IReadOnlyList<int> named)
    {
        var held = DeliveriesAt(settle.Member, settle.Offsets).Deliveries;
        return [.. settle.Offsets.Where((_, i) => held[i] != named[i])];
    }

    private bool IsNotHeld(GroupMember member, long offset) =>
        Backlog.Find(offset) is { } open ? open.Holder != member : offset > Backlog.Scanned || DeadLetters.ContainsKey(offset);

    /// <summary>Only the first event of a key has had its turn.</summary>
    private void FailSilently(OpenEvent open, string reason, long? delayMs, long atUnixMs, long nowUnixMs)
    {
        if (open.Previous is null)
        {
            Fail(open, new FailedAttempt(atUnixMs, open.Holder!.Name, reason, IsSilent: true), delayMs, isFinal: false, nowUnixMs);
        }
        else
        {
            Backlog.TakeBack(open);
        }
    }

    private void Fail(OpenEvent open, FailedAttempt attempt, long? delayMs, bool isFinal, long nowUnixMs)
    {
        open.Failures++;
        open.History = [.. open.History.TakeLast(MaxHistory - 1), attempt];
        var due = attempt.AtUnixMs + (delayMs ?? Options.BackoffAfter(open.Failures));
        Backlog.TakeBack(open, due > nowUnixMs ? due : 0);
        if (isFinal || (Options.MaxAttempts > 0 && open.Failures >= Options.MaxAttempts))
        {
            MakeDeadLetter(open, nowUnixMs);
        }
    }

    private void MakeDeadLetter(OpenEvent open, long nowUnixMs)
    {
        if (EventOf(open.Offset, open.Copy) is not { } failed)
        {
            Miss(open);
            return;
        }

        if (StopsAt(failed))
        {
            return;
        }

        if (failed.IsErased)
        {
            Backlog.Remove(open);
            return;
        }

        var target = topic.Store.Open(DeadLetterTopic);
        var offset = target.Append(DeadLetterEvents.Of(failed, topic.Name, name, open), failed.Trace, nowUnixMs);
        topic.Store.Archive.CopiedBytes += EventChunk.SizeOf(failed);
        topic.Keys.NoteCopy(failed.Key, target.Name, offset);
        target.Retain(nowUnixMs);
        DeadLetters[open.Offset] = open.Copy = new DeadLetter(target.Name, offset, open.Key);
        if (Options.BlockKey && open.Key != GroupMembers.NoKey)
        {
            Backlog.SetBlocking(open, true);
        }
        else
        {
            Backlog.Remove(open);
        }

        if (DeadLetters.Count > MaxDeadLetters)
        {
            DeadLetters.Remove(DeadLetters.Keys.FirstOrDefault(oldest => Backlog.Find(oldest) is null));
        }
    }

    private void Miss(OpenEvent open)
    {
        Backlog.Remove(open);
        Missed++;
    }

    private Event? EventOf(long offset, DeadLetter? copy)
    {
        var own = topic.Log.Find(offset);
        return own is null or { IsGap: true } && copy is not null && topic.Store.TopicOf(copy.Topic).Log.Find(copy.Offset) is { } kept
            ? kept with { Offset = new(offset) }
            : own;
    }
}

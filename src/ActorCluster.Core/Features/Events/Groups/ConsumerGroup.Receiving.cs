namespace ActorCluster.Core.Events.Groups;

/// <content>How members join and leave, and which events they are handed.</content>
internal sealed partial class ConsumerGroup
{
    /// <summary>Bounds the work of one entry of the log. A member that got nothing asks again.</summary>
    private const int MaxScannedAtOnce = 10_000;
    private const int ShortScanBytes = 16 << 20;
    private const int MaxPeeked = 64;
    private const int MaxPeekedBytes = 4 << 20;
    private const int HeartbeatsOfSession = 3;

    /// <summary>When <see cref="Expire"/> has something to do; <see cref="long.MaxValue"/>: never.</summary>
    public long DueUnixMs =>
        Members.All.Select(SessionEndOf).Append(Math.Min(Interests.DueUnixMs, Backlog.NextDue?.DueUnixMs ?? long.MaxValue)).Min();

    /// <summary>The most events that one receive can open. Any thread may read it.</summary>
    public long NextScan =>
        Math.Clamp(Math.Min(topic.Log.Stable - Backlog.Scanned, GroupBacklog.MaxOpen - Backlog.Count), 0, MaxScannedAtOnce);

    private bool CanScan => Backlog.Scanned < topic.Log.Stable && Backlog.Count < GroupBacklog.MaxOpen;

    private bool NeedsShortScan => CanScan && topic.Log.IsLargerThan(4 * ShortScanBytes, Backlog.Scanned + 1, MaxScannedAtOnce);

    /// <summary>
    /// Each waiting member peeks at the new events. If they are many, large or in a file, one entry that scans them all costs less.
    /// </summary>
    private bool IsTooMuchToPeek => topic.Log.Stable - Backlog.Scanned > MaxPeeked
        || topic.Log.IsLargerThan(MaxPeekedBytes, Backlog.Scanned + 1, MaxPeeked)
        || !topic.Log.IsRecent(Backlog.Scanned + 1);

    public Rejection? CheckMember(string member) =>
        Options.Webhook is not null && member != Webhook.Member
            ? new(RejectionReason.Conflict, $"group '{name}' of topic '{topic.Name}' is pushed to a web hook: use another group")
        : Members.All.Count >= GroupMembers.MaxCount && Members.Find(member) is null
            ? new(RejectionReason.Conflict, $"group '{name}' of topic '{topic.Name}' has {GroupMembers.MaxCount} members: no more can join")
        : null;

    public Received Receive(ReceiveEvents receive, long nowUnixMs)
    {
        Members.Find(receive.Member)?.HeardUnixMs = nowUnixMs;
        if (receive.Ticket != 0 && Repeat(receive, nowUnixMs) is { } repeated)
        {
            return repeated;
        }

        Expire(nowUnixMs);
        var member = Join(receive, nowUnixMs);
        var holdMs = HoldMsOf(receive);
        if (IsPaused || nowUnixMs < Exclusive?.UntilUnixMs)
        {
            return new Received(member.Generation, [], holdMs);
        }

        Exclusive = null;
        var standsIn = receive.StandsIn && !Interests.AreMixed;
        GroupMember[] silent = standsIn ? [.. Members.All.Where(other => SilentFrom(other) <= nowUnixMs)] : [];
        var events = HandOut(member, silent, receive, nowUnixMs, nowUnixMs + holdMs);
        WakeMembers();
        return new Received(member.Generation, events, holdMs);
    }

    public void Leave(LeaveGroup leave)
    {
        var member = Members.Find(leave.Member);
        if (leave.Generation != 0 && leave.Generation != member?.Generation)
        {
            return;
        }

        PassIgnoredBy(member);
        Interests.Remove(leave.Member);
        Dismiss(member is null ? [] : [member]);
        InterestsChanged();
    }

    /// <summary>When a member should ask: for events, for an expiry that may free some, or to stay a member.</summary>
    public ReceiveDue DueFor(string memberName)
    {
        if (Members.Find(memberName) is not { } member)
        {
            return new ReceiveDue(0, 0)
            {
                HasEventsOutOfOrder = Backlog.OutOfOrder > 0,
                NeedsShortScan = NeedsShortScan,
                HasOtherMembers = Members.All.Count > 0,
            };
        }

        var heartbeat = Options.Webhook is null ? member.HeardUnixMs + (Options.SessionTimeoutMs / HeartbeatsOfSession) : long.MaxValue;
        var withoutKey = 0;
        var mayHaveOwn = Exclusive is null && !IsPaused && MayHaveOwnEvents(member, out withoutKey);
        var events = IsPaused ? long.MaxValue : Exclusive?.UntilUnixMs ?? (mayHaveOwn || withoutKey > 0 ? 0 : long.MaxValue);
        return new ReceiveDue(Math.Min(events, Math.Min(heartbeat, DueUnixMs)), member.Generation)
        {
            HasOneAttempt = Options.MaxAttempts == 1,
            HasDefaultOptions = Options == GroupOptions.Default,
            HasEventsOutOfOrder = Backlog.OutOfOrder > 0,
            NeedsShortScan = NeedsShortScan,
            HasOtherMembers = Members.All.Count > 1,
            IsSelective = IsPaused || Interests.AreSelective || Interests.AreMixed,
            StandInAtUnixMs = Members.All
                .Where(other => other != member && other.Held.Count > 0 && (CanScan || other.Ready.Count > 0) && !IsPaused)
                .Where(_ => !Interests.AreMixed)
                .Select(SilentFrom).Append(long.MaxValue).Min(),
            ForAnyMember = mayHaveOwn ? 0 : withoutKey,
        };
    }

    private long HoldMsOf(ReceiveEvents receive) => receive.RedeliverAfterMs > 0 ? receive.RedeliverAfterMs
        : receive.FallbackRedeliverAfterMs > 0 && Options == GroupOptions.Default ? receive.FallbackRedeliverAfterMs
        : Options.RedeliverAfterMs;

    /// <summary>Null unless the member still holds an event that this ticket has brought.</summary>
    private Received? Repeat(ReceiveEvents receive, long nowUnixMs)
    {
        var open = Members.Find(receive.Member)?.Held.Select(offset => Backlog[offset])
            .FirstOrDefault(held => held.Ticket == receive.Ticket);
        if (open is not { Holder: { } member } || EventOf(open.Offset, open.Copy) is not { IsGap: false, IsLost: false } found)
        {
            return null;
        }

        var holdMs = HoldMsOf(receive);
        Backlog.Set(open, member, Math.Max(open.DueUnixMs, nowUnixMs + holdMs));
        return new Received(member.Generation, [new(found, open.Deliveries)], holdMs);
    }

    private bool MayHaveOwnEvents(GroupMember member, out int withoutKey)
    {
        withoutKey = Backlog.ReadyWithoutKey;
        if (member.Ready.Count > 0 || (CanScan && IsTooMuchToPeek))
        {
            return true;
        }

        for (var offset = Backlog.Scanned + 1; CanScan && offset <= topic.Log.Stable; offset++)
        {
            var next = topic.Log[offset];
            if (IsIgnored(next))
            {
                continue;
            }

            var key = GroupMembers.HashOf(next.Key);
            if (key == GroupMembers.NoKey)
            {
                withoutKey++;
            }
            else if (!Backlog.HasOpen(key) && Members.Owns(member, key))
            {
                return true;
            }
        }

        return false;
    }

    private long SilentFrom(GroupMember member) => member.HeardUnixMs + Options.SessionTimeoutMs;

    /// <summary>A silent member that holds events may be at work on them, so it stays. Others stand in for it at its free keys.</summary>
    private long SessionEndOf(GroupMember member) =>
        member.Held.Count > 0 || Options.Webhook is not null ? long.MaxValue : SilentFrom(member);

    private GroupMember Join(ReceiveEvents receive, long nowUnixMs)
    {
        if (Members.Find(receive.Member) is not { } member)
        {
            member = Members.Add(receive.Member, ++topic.Generation);
            member.HeardUnixMs = nowUnixMs;
            Backlog.ShareWith(member);
            Interests.ByMember.GetValueOrDefault(member.Name)?.UntilUnixMs = 0;
            InterestsChanged();
            topic.Store.Touch(topic);
        }
        else if (receive.Rejoin)
        {
            member.Generation = ++topic.Generation;
            while (member.Held.Count > 0)
            {
                FailSilently(Backlog[member.Held.Min], "the member started again", delayMs: 0, nowUnixMs, nowUnixMs);
            }
        }

        return member;
    }

    private void Dismiss(List<GroupMember> members)
    {
        if (members.Count == 0)
        {
            return;
        }

        foreach (var member in members)
        {
            while (member.Held.Count > 0)
            {
                Backlog.TakeBack(Backlog[member.Held.Min]);
            }

            Members.Remove(member);
        }

        members.ForEach(Backlog.ShareOut);
        InterestsChanged();
        topic.Store.Touch(topic);
    }

    /// <summary>
    /// Later events of a key come only in the same answer as its first open one: if an answer is lost, none overtakes what it held.
    /// </summary>
    private List<DeliveredEvent> HandOut(GroupMember member, GroupMember[] silent, ReceiveEvents receive, long nowUnixMs, long untilUnixMs)
    {
        List<DeliveredEvent> events = [];
        HashSet<OpenEvent> followed = [];
        PriorityQueue<OpenEvent, long> followers = new();
        var (bytes, scanEnd) = (0L, Backlog.Scanned + (receive.Ticket == 0 ? MaxScannedAtOnce : ReceiveNext.MaxScanned));
        var scanBytesLeft = receive.IsScanShort ? ShortScanBytes : long.MaxValue;
        while (events.Count < receive.MaxEvents && Next() is { } open)
        {
            if (EventOf(open.Offset, open.Copy) is not { } found)
            {
                Miss(open);
                continue;
            }

            if (StopsAt(found))
            {
                break;
            }

            if (!IsWanted(found, nowUnixMs))
            {
                Drop(open, found, nowUnixMs);
                continue;
            }

            if (TryPassOn(open, found, member))
            {
                continue;
            }

            if (open.Previous is null && Interests.AllIgnore(found))
            {
                Backlog.Remove(open);
                continue;
            }

            bytes += EventChunk.SizeOf(found);
            if (events.Count > 0 && (bytes > EventStore.MaxDeliveryBytes || IsSuspect(open)))
            {
                break;
            }

            Backlog.Set(open, member, untilUnixMs);
            open.Ticket = receive.Ticket;
            events.Add(new DeliveredEvent(found, ++open.Deliveries));
            if (IsSuspect(open))
            {
                break;
            }

            if (!receive.OnePerKey && followed.Add(open) && open.Next is { IsFree: true } next
                && (next.Offset > open.Offset || !receive.IsAscending))
            {
                followers.Enqueue(next, next.Offset);
            }
        }

        return events;

        OpenEvent? Next()
        {
            var ready = Backlog.ReadyFor(member, silent);
            if (followers.TryPeek(out _, out var offset) && (ready is null || offset < ready.Offset))
            {
                return followers.Dequeue();
            }

            while (ready is null && CanScan && Backlog.Count < receive.MaxOpen && Backlog.Scanned < scanEnd && scanBytesLeft > 0)
            {
                var scanned = topic.Log[Backlog.Scanned + 1];
                if (StopsAt(scanned))
                {
                    break;
                }

                if (scanned.IsGap)
                {
                    Backlog.SkipTo(topic.Log.NextKept(scanned.Offset.Value));
                    scanEnd += Backlog.Scanned - scanned.Offset.Value;
                    continue;
                }

                scanBytesLeft -= EventChunk.SizeOf(scanned);
                if (!Matches(scanned) || IsIgnored(scanned))
                {
                    Backlog.SkipNext();
                    continue;
                }

                var added = new OpenEvent(Backlog.Scanned + 1, GroupMembers.HashOf(scanned.Key));
                Backlog.Add(added);
                ready = added.Previous is { } previous && followed.Contains(previous) ? added : Backlog.ReadyFor(member, silent);
            }

            return ready;
        }
    }

    /// <summary>An event that crashes its member fails the whole batch. So each gets its last attempt alone.</summary>
    private bool IsSuspect(OpenEvent open) => open.Failures == Options.MaxAttempts - 1 && open.History is [.., { IsSilent: true }];
}

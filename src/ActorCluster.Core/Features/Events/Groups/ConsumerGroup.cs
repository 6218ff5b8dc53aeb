using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// A consumer group. Its members share the events by key (receive, settle), or one member takes the whole group for a while (fetch,
/// acknowledge). The two ways exclude each other while events are held. This part has the exclusive one:
/// <code>
/// fetch by a, at most 2   → 1 2, a's alone until the deadline
/// fetch by b              → busy with a
/// acknowledge 1 by a      → position 1; 2 is still a's
/// (deadline)  fetch by b  → 2 3
/// acknowledge 2 by a      → conflict: it is b's now
/// </code>
/// </summary>
internal sealed partial class ConsumerGroup(Topic topic, string name, long position)
{
    private (long Own, long Members) _heapBytes;

    public string Name => name;

    public GroupOptions Options
    {
        get;
        set
        {
            if (value.Filter != field.Filter)
            {
                OwnFilter = value.Filter is { } filter ? new FilterRules(filter) : null;
                Interests.Invalidate();
                topic.FiltersChanged();
            }

            field = value;
            OptionBytes = EventWeights.Of(value);
        }
    } = GroupOptions.Default;

    /// <summary>The weight of <see cref="Options"/>. Any thread may read it.</summary>
    public long OptionBytes { get; private set; }

    public GroupBacklog Backlog { get; set; } = new(position, position);

    /// <summary>What was fetched and not yet acknowledged. Its member keeps it after the deadline until another one asks.</summary>
    public GroupDelivery? Exclusive { get; set; }

    /// <summary>How many events retention removed before they were done.</summary>
    public long Missed { get; set; }

    public Offset Position => new(Backlog.Position);

    /// <summary>What keeps a fetch waiting.</summary>
    public GroupDelivery? Delivery => Exclusive ?? (Members.All.FirstOrDefault(member => member.Held.Count > 0) is { } holder
        ? new GroupDelivery(holder.Name, new(holder.Held.Max), Backlog[holder.Held.Max].DueUnixMs)
        : null);

    private GroupMembers Members => Backlog.Members;

    private long Lag => topic.Log.Last - Backlog.Scanned + Backlog.Count;

    private FailingEvent? Failing => Backlog.Find(Position.Next.Value)?.AsFailing();

    public Rejection? Check(AcknowledgeGroup acknowledge)
    {
        if (acknowledge.Offset <= Position || (Exclusive?.Member == acknowledge.Member && acknowledge.Offset <= Exclusive.Last))
        {
            return null;
        }

        var instead = !topic.Groups.ContainsKey(acknowledge.Group) ? "there is no such group; it may have been deleted"
            : Exclusive is { } held ? $"offsets {Position.Next} to {held.Last} are handed out to member '{held.Member}'; fetch again"
            : $"nothing after offset {Position} is handed out; fetch again";
        return new(RejectionReason.Conflict,
            $"member '{acknowledge.Member}' cannot acknowledge offset {acknowledge.Offset} of topic '{acknowledge.Topic}' "
            + $"for group '{acknowledge.Group}': {instead}");
    }

    public Fetched Fetch(FetchGroup fetch, long nowUnixMs)
    {
        Expire(nowUnixMs);
        if (IsPaused)
        {
            return new Fetched([], Position, null);
        }

        var held = Delivery is { } delivery && nowUnixMs < delivery.UntilUnixMs ? delivery : null;
        if (held is not null && (held.Member != fetch.Member || Exclusive is null))
        {
            return new Fetched([], Position, new BusyGroup(held.Member, held.UntilUnixMs));
        }

        var most = held is not null ? (int)(held.Last - Position)
            : OwnFilter is null ? fetch.MaxEvents
            : Math.Max(fetch.MaxEvents, MaxScannedAtOnce);
        var events = WantedOf(topic.Log.Slice(Position.Next.Value, most, EventStore.MaxDeliveryBytes), nowUnixMs);
        HasMetLoss |= topic.Log.KnownLossAt((events.LastOrDefault()?.Offset ?? Position).Next.Value) is not null;
        events.RemoveAll(each => each.Offset > held?.Last);
        if (held is null && events.Count > fetch.MaxEvents)
        {
            events = events[..fetch.MaxEvents];
        }

        if (events.Count > 0)
        {
            Exclusive = new GroupDelivery(fetch.Member, events[^1].Offset, nowUnixMs + fetch.RedeliverAfterMs);
        }

        return new Fetched(events, Position, null);
    }

    public Acknowledged Acknowledge(Offset offset)
    {
        Backlog.Pass(offset.Value, _ => false);
        SkipFiltered();
        WakeMembers();
        return new Acknowledged(Position);
    }

    /// <summary>Passes the aborted records and ends of transactions that come next: they are neither lag nor loss.</summary>
    public void PassHidden(long through)
    {
        var end = Math.Min(through, topic.Log.Stable);
        if (Backlog.Scanned < end)
        {
            var next = topic.Log.Committed(Backlog.Scanned + 1).FirstOrDefault()?.Offset.Value ?? long.MaxValue;
            Backlog.SkipTo(Math.Min(next, end + 1));
        }
    }

    /// <summary>Retention has removed events. A held one stays open, so that its key does not reach a second member.</summary>
    /// <param name="withGaps">The log before the removal, if it had gaps. Those do not count as missed.</param>
    public void PassRemoved(EventLog? withGaps)
    {
        if (withGaps is not null && Backlog.Scanned < topic.Log.First - 1)
        {
            Missed += withGaps.Measure(Backlog.Scanned + 1, topic.Log.First - 1).Count;
            Backlog.SkipTo(topic.Log.First);
        }

        Missed += Backlog.Pass(topic.Log.First - 1, open => open.Holder is not null || open.Copy is not null);
        EndExclusiveIfPassed();
        WakeMembers();
    }

    public void Configure(GroupOptions options)
    {
        if ((options.Webhook is null) != (Options.Webhook is null))
        {
            Interests.Clear();
            Dismiss([.. Members.All]);
        }

        if (options.Filter != Options.Filter)
        {
            Interests.OwnsGroupFilter = Interests.Declares(options.Filter);
        }

        Options = options;
        InterestsChanged();
    }

    public void Seek(long next)
    {
        if (next <= Backlog.Scanned)
        {
            GroupEpochs.NoteRewind(topic.Store, topic.Name, name);
        }

        // A group that has finished no event cannot move back, but a seek to the first event asks for the history all the same.
        if (next <= Backlog.Position || next <= topic.Log.First)
        {
            topic.Imported.NoteRewind(name);
        }

        (Backlog, Exclusive) = (new GroupBacklog(next - 1, next - 1), null);
        foreach (var offset in DeadLetters.Keys.Where(offset => offset >= next).ToList())
        {
            DeadLetters.Remove(offset);
        }

        InterestsChanged();
    }

    /// <summary>Brings the store's tally up to date.</summary>
    public void Reweigh(bool isDeleted = false)
    {
        var deadLetters = DeadLetters.Count == 0 ? 0 : DeadLetters.Count * EventWeights.OfDeadLetter(DeadLetterTopic);
        var members = (Members.All.Count * EventWeights.Member) + Interests.HeapBytes + Backlog.HeapBytes + deadLetters;
        topic.Store.Heap.Update(HeapKind.ConsumerGroups, ref _heapBytes.Own, isDeleted ? 0 : EventWeights.OfGroup(name) + OptionBytes);
        topic.Store.Heap.Update(HeapKind.GroupMembers, ref _heapBytes.Members, isDeleted ? 0 : members);
    }

    public GroupStatus Status() => new(
        name, Position.Value + (Backlog.Count == 0 ? CountNextIgnored() : 0), Lag - CountNextIgnored(), DeadLetters.Count, Missed,
        [.. Members.All.Select(member => new GroupMemberStatus(member.Name, member.Generation, member.Held.Count))],
        Delivery,
        Options with { DeadLetterTopic = DeadLetterTopic, Webhook = Options.Webhook?.WithoutSecret() })
    {
        Failing = Failing,
        IsPaused = IsPaused,
        Expired = Expired,
        BlockedKeys = Backlog.BlockingCount,
        Waiting = Backlog.WaitingCount,
        HasDeclaredFilter = Interests.OwnsGroupFilter,
    };

    public GroupProgress Progress() => new(topic.Name, name, Lag - CountNextIgnored())
    {
        DeadLetters = DeadLetters.Count,
        Waiting = Backlog.WaitingCount,
        DeadLetterTopic = DeadLetters.Count > 0 ? DeadLetterTopic : null,
        Failing = Failing,
        IsPaused = IsPaused,
    };

    private void EndExclusiveIfPassed() => Exclusive = Exclusive?.Last > Position ? Exclusive : null;

    /// <summary>Members that wait look again, unless every event is held or done.</summary>
    private void WakeMembers()
    {
        if (Members.All.Count > 0 && Lag > Backlog.HeldCount && !IsPaused)
        {
            topic.Store.Touch(topic);
        }
    }
}

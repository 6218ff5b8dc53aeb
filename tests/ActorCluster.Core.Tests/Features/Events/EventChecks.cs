using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Core.Tests.Events;

/// <summary>The invariants of topics and groups, checked from what clients can see: requests, answers and queries.</summary>
internal sealed class EventChecks
{
    public const string BlockingGroup = "blocking";

    /// <summary>It is also fetched from and moved, so order and holders are not followed for it.</summary>
    public const string MixedGroup = "mixed";

    public const string AtLeastOnce = "1: every event reaches every group, and none passes an event that is not done";
    public const string KeyOrder = "2: the events of a key come in order";
    public const string OffsetsStay = "3: an offset never changes its event";
    public const string OneHolder = "4: no event and no key is at two members";
    public const string StoredOnce = "5: a message ID is stored once";
    public const string PositionsAdvance = "6: only a seek moves a position back";
    public const string Fenced = "7: an ended generation settles nothing";
    public const string ReplicasAgree = "8: snapshots and files change no answer";
    public const string MembersAreWoken = "9: a member is never told to wait while it could get events";
    public const string DoneStaysDone = "10: an event that is done is not handed out again";
    public const string RefusedOnce = "11: a refusal counts only for the delivery that it names";
    public const string ProjectedFirst = "12: a consumed event stays until every read model has it";
    public const string CommittedOnce = "13: an event has at most one commit, which comes from its latest delivery";
    public const string OwnFilter = "14: a member gets only the events that its own filter lets pass";

    private readonly Dictionary<long, (string Key, string Content)> _events = [];
    private readonly Dictionary<string, long> _ids = [];
    private readonly Dictionary<string, GroupModel> _groups = [];
    private readonly Dictionary<string, long> _projected = [];
    private readonly HashSet<(string Group, long Offset)> _committed = [];
    private long _excusedBefore;
    private long _first = 1;

    public static string ContentOf(Event each) => $"{each.Key} {each.MessageId} {Convert.ToHexString(each.Data.Span)}";

    public static void Require(bool holds, string invariant)
    {
        if (!holds)
        {
            throw new InvalidDataException(invariant);
        }
    }

    public void Observe(EventStore store, EventOperation operation, EventResult? result, long now)
    {
        var topic = ((TopicStatuses)store.Ask(new TopicStatusQuery("t")).Result!).Topics[0];
        _excusedBefore = topic.Options.RemoveConsumed ? 0 : topic.FirstOffset;
        if (operation is ReportProjections report)
        {
            _projected[report.Member] = report.Positions is [var only] ? only.Through : long.MaxValue;
        }

        var hasRemoved = topic.Options.RemoveConsumed && topic.FirstOffset > _first;
        Require(!hasRemoved || _projected.Values.All(through => topic.FirstOffset - 1 <= through), ProjectedFirst);
        _first = topic.FirstOffset;
        var statuses = ((GroupStatuses)store.Ask(new GroupStatusQuery("t")).Result!).Groups;
        foreach (var status in statuses)
        {
            ReadDeadLetters(store, status.Group);
        }

        if ((operation, result) is (Publish publish, Published published))
        {
            Record(publish, published);
        }

        if ((operation, result) is (ReceiveEvents receive, Received received))
        {
            var own = store.TopicOf("t").Groups[receive.Group].Interests.ByMember.GetValueOrDefault(receive.Member)?.Filter;
            Require(received.Events.All(each => each.Event.Key.StartsWith(own?.KeyPrefix ?? "", StringComparison.Ordinal)), OwnFilter);
        }

        if (operation is GroupChange { Group: not MixedGroup } change && result is not null)
        {
            Follow(_groups[change.Group], change, result, now);
        }

        foreach (var status in statuses)
        {
            var group = _groups[status.Group];
            Require(status.Position >= group.Position || operation is SeekGroup, PositionsAdvance);
            for (var offset = group.Position + 1; offset <= status.Position && status.Group != MixedGroup; offset++)
            {
                Require(IsPassed(group, offset), AtLeastOnce);
            }

            group.Position = status.Position;
        }
    }

    /// <summary>A commit is about to be applied with the event's acknowledgement.</summary>
    public void Committing(RequireDelivery delivery)
    {
        var group = _groups[delivery.Group];
        Require(!group.Done.Contains(delivery.Offset) && _committed.Add((delivery.Group, delivery.Offset)), CommittedOnce);
        Require(group.Deliveries[delivery.Offset] == delivery.Delivery, CommittedOnce);
        Require(group.Held.Exists(hold => hold.Offset == delivery.Offset && hold.Member == delivery.Member), CommittedOnce);
    }

    public void Drained(EventStore store, string name)
    {
        Require(((GroupStatuses)store.Ask(new GroupStatusQuery("t", name)).Result!).Groups[0].Lag == 0, AtLeastOnce);
        Require(_groups[name].Position == _events.Count, AtLeastOnce);
        var owed = _events.Keys.Where(offset => offset >= _excusedBefore);
        Require(name == MixedGroup || _groups[name].Done.IsSupersetOf(owed), AtLeastOnce);
    }

    private bool IsPassed(GroupModel group, long offset) =>
        offset < _excusedBefore || group.Done.Contains(offset)
        || (group.Dead.Contains(offset) && (!group.Blocks || _events[offset].Key == ""));

    private void ReadDeadLetters(EventStore store, string name)
    {
        var group = _groups[name] = _groups.GetValueOrDefault(name) ?? new GroupModel(name == BlockingGroup);
        var added = store.Ask(new EventsQuery($"t.{name}.dead", new(group.Dead.Count + 1), int.MaxValue, int.MaxValue)).Result!.Events;
        group.Dead.AddRange(added.Select(each => long.Parse(each.Headers["dead-letter-offset"])));
    }

    private void Record(Publish publish, Published published)
    {
        foreach (var (i, each) in publish.Events.Index())
        {
            var offset = published.Duplicates > 0 ? published.Offsets[i] : published.First.Value + i;
            var content = ContentOf(new Event(default, 0, "", each.Key, each.Data) { MessageId = each.MessageId });
            Require(each.MessageId == "" || _ids.TryAdd(each.MessageId, offset) || _ids[each.MessageId] == offset, StoredOnce);
            Require(_events.TryAdd(offset, (each.Key, content)) || _events[offset].Content == content, OffsetsStay);
        }
    }

    private void Follow(GroupModel group, GroupChange change, EventResult result, long now)
    {
        switch (change, result)
        {
            case (ReceiveEvents receive, Received received):
                group.Held.RemoveAll(hold => hold.Member == receive.Member && receive.Rejoin);
                group.Held.FindAll(hold => hold.Until <= now).ForEach(group.TakeBack);
                group.Generations[receive.Member] = received.Generation;
                Deliver(group, receive.Member, received, now);
                break;
            case (SettleEvents settle, TopicChanged changed):
                Require(group.Generations.GetValueOrDefault(settle.Member) == settle.Generation, Fenced);
                if (settle.Deliveries is { } named)
                {
                    if (changed.Count == 0)
                    {
                        break;
                    }

                    Require(settle.Offsets.Select(offset => group.Deliveries[offset]).SequenceEqual(named), RefusedOnce);
                }

                var offsets = settle.Offsets.Except(changed.NotHeld).ToList();
                group.Held.FindAll(hold => hold.Member == settle.Member && (hold.Offset <= settle.UpTo || offsets.Contains(hold.Offset)))
                    .ForEach(hold => group.Settle(hold, settle, now));
                break;
            case (LeaveGroup leave, _):
                group.Held.RemoveAll(hold => hold.Member == leave.Member);
                group.Generations.Remove(leave.Member);
                break;
        }
    }

    private void Deliver(GroupModel group, string member, Received received, long now)
    {
        HashSet<long> batch = [];
        foreach (var (each, delivery) in received.Events)
        {
            var (offset, key) = (each.Offset.Value, each.Key);
            Require(_events[offset].Content == ContentOf(each), OffsetsStay);
            Require(!group.Done.Contains(offset), DoneStaysDone);
            Require(
                !group.Held.Exists(hold => hold.Offset == offset || (key != "" && hold.Key == key && hold.Member != member)), OneHolder);
            var earlier = _events.Where(other => key != "" && other.Key < offset && other.Value.Key == key);
            Require(earlier.All(other => batch.Contains(other.Key) || IsPassed(group, other.Key)), KeyOrder);
            batch.Add(offset);
            group.Deliveries[offset] = delivery;
            group.Held.Add(new Hold(offset, key, member) { Until = now + received.RedeliverAfterMs });
        }
    }

    private sealed record Hold(long Offset, string Key, string Member)
    {
        public long Until { get; set; }
    }

    private sealed class GroupModel(bool blocks)
    {
        public bool Blocks => blocks;

        public long Position { get; set; }

        public HashSet<long> Done { get; } = [];

        public Dictionary<long, int> Deliveries { get; } = [];

        public List<long> Dead { get; } = [];

        /// <summary>In the order in which they were handed out.</summary>
        public List<Hold> Held { get; } = [];

        public Dictionary<string, long> Generations { get; } = [];

        public void TakeBack(Hold hold) =>
            Held.SkipWhile(each => each != hold).Where(each => each == hold || (hold.Key != "" && each.Key == hold.Key)).ToList()
                .ForEach(each => Held.Remove(each));

        public void Settle(Hold hold, SettleEvents settle, long now)
        {
            if (settle.Outcome == Settlement.Acknowledge)
            {
                Held.Remove(hold);
                Done.Add(hold.Offset);
            }
            else if (settle.Outcome == Settlement.Extend)
            {
                hold.Until = now + settle.DelayMs!.Value;
            }
            else
            {
                TakeBack(hold);
            }
        }
    }
}

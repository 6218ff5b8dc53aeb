using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;

namespace ActorCluster.Tests.Seeded;

/// <summary>Holds what publishers and members have seen against the log of a seeded cluster, entry by entry.</summary>
/// <param name="model">The state that the log leads to.</param>
internal sealed class SeededGroupChecks(ReplicatedState model)
{
    public const string Topic = "jobs";

    public const string AtLeastOnce = "a group passes only events that were worked on or are dead letters";
    public const string KeyOrder = "the events of a key are worked on in order";
    public const string OffsetsStay = "an offset never changes its event";
    public const string OneHolder = "no event and no key is at two members";
    public const string StoredOnce = "a message ID is stored once";
    public const string PositionsAdvance = "a position never goes back";
    public const string Progress = "only the held key waits for a silent member";

    private readonly List<Event> _events = [];
    private readonly List<Hold> _holds = [];
    private readonly HashSet<(string Group, long Offset)> _worked = [];
    private readonly Dictionary<string, long> _positions = [];
    private long _nowUnixMs;

    public IReadOnlyList<Event> Events => _events;

    /// <summary>As of the latest entry, ordered by name.</summary>
    public IReadOnlyList<GroupStatus> Groups { get; private set; } = [];

    public IEnumerable<long> DeadLettersOf(string group) =>
        Read($"{Topic}.{group}.dead", 1).Select(each => long.Parse(each.Headers["dead-letter-offset"]));

    public void Saw(long offset, string id) =>
        Demand.That(_events.ElementAtOrDefault((int)offset - 1)?.MessageId == id, $"{OffsetsStay}: {id} was seen at {offset}");

    public void Worked(string group, long offset)
    {
        var key = _events[(int)offset - 1].Key;
        var earlier = _events.Take((int)offset - 1).Where(each => key.Length > 0 && each.Key == key);
        Demand.That(earlier.All(each => IsDone(group, each.Offset.Value)), $"{KeyOrder}: {offset} is early in {group}");
        _worked.Add((group, offset));
    }

    public void Decided(Command command, ApplyResult result)
    {
        _nowUnixMs = Math.Max(_nowUnixMs, command.AtUnixMs);
        _holds.RemoveAll(hold => hold.UntilUnixMs <= _nowUnixMs);
        foreach (var added in Read(Topic, _events.Count + 1))
        {
            Demand.That(!_events.Exists(each => each.MessageId == added.MessageId), $"{StoredOnce}: {added.MessageId}");
            _events.Add(added);
        }

        switch (command.Operations, result.Results)
        {
            case ([ReceiveEvents receive], [Received received]):
                HandOut(receive, received);
                break;
            case ([SettleEvents settle], [_]):
                TakeBack(settle);
                break;
        }

        CheckPositions();
    }

    private void HandOut(ReceiveEvents receive, Received received)
    {
        _holds.RemoveAll(hold => receive.Rejoin && hold.Group == receive.Group && hold.Member == receive.Member);
        foreach (var (each, _) in received.Events)
        {
            var other = _holds.Find(hold => hold.Group == receive.Group && hold.Member != receive.Member && hold.Excludes(each));
            Demand.That(other is null, $"{OneHolder}: {receive.Member} gets {each.Offset} despite {other}");
            _holds.Add(new(receive.Group, receive.Member, each, _nowUnixMs + received.RedeliverAfterMs));
        }
    }

    /// <summary>An event that is not acknowledged takes the later ones of its key along.</summary>
    private void TakeBack(SettleEvents settle)
    {
        var own = _holds.FindAll(hold => hold.Group == settle.Group && hold.Member == settle.Member);
        foreach (var settled in own.Where(hold => settle.Offsets.Contains(hold.Event.Offset.Value)))
        {
            _holds.Remove(settled);
            if (settle.Outcome != Settlement.Acknowledge)
            {
                _holds.RemoveAll(hold => own.Contains(hold) && hold.Excludes(settled.Event) && hold.Event.Offset > settled.Event.Offset);
            }
        }
    }

    private void CheckPositions()
    {
        Groups = ((GroupStatuses)model.Ask(new GroupStatusQuery(Topic)).Result!).Groups;
        foreach (var group in Groups)
        {
            var before = _positions.GetValueOrDefault(group.Group);
            Demand.That(group.Position >= before, $"{PositionsAdvance}: {group.Group} goes from {before} to {group.Position}");
            for (var offset = before + 1; offset <= group.Position; offset++)
            {
                Demand.That(IsDone(group.Group, offset), $"{AtLeastOnce}: {group.Group} passes {offset}");
            }

            _positions[group.Group] = group.Position;
        }
    }

    private bool IsDone(string group, long offset) => _worked.Contains((group, offset)) || DeadLettersOf(group).Contains(offset);

    private IReadOnlyList<Event> Read(string topic, long from) =>
        ((EventsResult)model.Ask(new EventsQuery(topic, new(from), int.MaxValue, int.MaxValue)).Result!).Events;

    private sealed record Hold(string Group, string Member, Event Event, long UntilUnixMs)
    {
        public bool Excludes(Event other) => other.Offset == Event.Offset || (other.Key.Length > 0 && other.Key == Event.Key);
    }
}

using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Tests.Events;

/// <summary>
/// Publishers, members and an operator use one topic under a seed. Requests are delayed, reordered and repeated, answers are lost, members
/// restart, and the clock jumps. Two replicas apply the same log; one of them keeps moving events to files and restarting from snapshots.
/// </summary>
internal sealed class EventSimulation(int seed, EventBug? bug = null)
{
    private const int Steps = 500;

    private static readonly string[] Groups = ["g", EventChecks.BlockingGroup, EventChecks.MixedGroup];

    private readonly Rng _rng = new((ulong)seed);
    private readonly EventStore _store = new();
    private readonly RestartingReplica _replica = new(bug);
    private readonly EventChecks _checks = new();
    private readonly List<EventOperation> _underWay = [];
    private readonly HashSet<SettleEvents> _refusals = [];

    /// <summary>The acknowledgements that are part of a handler's commit.</summary>
    private readonly Dictionary<EventOperation, RequireDelivery> _commits = [];
    private long _now = 1;
    private int _published;

    public void Run()
    {
        var kept = Pick<TopicOptions>(
            new(), new(), new() { RemoveConsumed = true }, new() { MaxEvents = 25 }, new() { MaxBytes = 300 }, new() { MaxAgeMs = 4000 });
        var options =
            new GroupOptions { RedeliverAfterMs = 800, SessionTimeoutMs = 1500, BackoffMs = 50, MaxAttempts = _rng.Between(0, 3) };
        Commit(new ConfigureTopic("t", kept with { DuplicateWindowMs = 86_400_000 }));
        foreach (var group in Groups)
        {
            Commit(new ConfigureGroup("t", group, options with { BlockKey = group != "g" }));
        }

        for (var step = 0; step < Steps; step++)
        {
            _now += OneIn(80) ? 2000 : _rng.Between(0, 20);
            if (_underWay.Count == 0 || OneIn(4))
            {
                _underWay.Add(NewRequest());
            }

            var next = _rng.Between(0, _underWay.Count - 1);
            var request = _underWay[next];
            if (!OneIn(10))
            {
                _underWay.RemoveAt(next);
            }

            if (PassesFence(request) && Commit(request) is { } answer && !OneIn(10))
            {
                React(request, answer);
            }

            if (OneIn(40))
            {
                _replica.Snapshot(movesToFiles: OneIn(2), isWhole: OneIn(3));
            }

            if (OneIn(30))
            {
                _replica.Restart();
            }
        }

        _now += 1_000_000;
        Commit(new MaintainTopic("t"));
        foreach (var group in Groups)
        {
            Drain(group);
        }
    }

    /// <summary>The faults have ended: one member must get all that is left.</summary>
    private void Drain(string group)
    {
        Commit(new RedriveGroup("t", group, []));
        while (Commit(new ReceiveEvents("t", group, "last", 50)) is Received { Events.Count: > 0 } received)
        {
            Commit(new SettleEvents("t", group, "last", received.Generation, Settlement.Acknowledge, []) { UpTo = long.MaxValue });
        }

        _checks.Drained(_store, group);
    }

    private bool PassesFence(EventOperation request)
    {
        if (!_commits.TryGetValue(request, out var delivery))
        {
            return true;
        }

        var passes = delivery.Check(_store) is null;
        EventChecks.Require(passes == (delivery.Check(_replica.Store) is null), EventChecks.ReplicasAgree);
        passes |= bug?.SkipsFence == true && _store.Check(request, _now) is null;
        if (passes)
        {
            _checks.Committing(delivery);
        }

        return passes;
    }

    private EventOperation NewRequest()
    {
        var (group, member) = (Pick(Groups), Pick("a", "b", "c"));
        return _rng.Between(0, 39) switch
        {
            < 10 => new Publish("t", [.. Enumerable.Range(0, _rng.Between(1, 4)).Select(_ => NewEvent())]),
            10 => new LeaveGroup("t", group, member),
            11 => new RedriveGroup("t", group, []),
            12 => new MaintainTopic("t"),
            13 => new FetchGroup("t", EventChecks.MixedGroup, member, 3, 200),
            14 when OneIn(3) =>
                new SeekGroup("t", EventChecks.MixedGroup, StartAt.Time(DateTimeOffset.UnixEpoch.AddMilliseconds(_now / 2))),
            15 => new ReportProjections(member, OneIn(5) ? [] : [new("m", "t", _rng.Between(0, _published), IsShared: false)]),
            16 => new DeclareInterest("t", group, member, FilterFor(group), OneIn(2) ? [""] : []),
            _ => new ReceiveEvents("t", group, member, _rng.Between(1, 6))
            {
                Rejoin = OneIn(8),
                OnePerKey = OneIn(5),
                IsAscending = OneIn(2),
                StandsIn = OneIn(2),
                RedeliverAfterMs = OneIn(10) ? 5000 : 0, // Longer than a session, so that others stand in.
            },
        };
    }

    /// <summary>The other groups must get every event, so their members differ only in their methods.</summary>
    private GroupFilter? FilterFor(string group) =>
        group == EventChecks.MixedGroup && !OneIn(3) ? new() { KeyPrefix = Pick("", "k", "l") } : null;

    private NewEvent NewEvent() =>
        new("", Pick("", "k", "l", "m", "n", "o"), BitConverter.GetBytes(++_published)) { MessageId = OneIn(4) ? "" : $"id{_published}" };

    private void React(EventOperation request, EventResult answer)
    {
        if ((request, answer) is (FetchGroup fetch, Fetched { Events: [.., var last] }))
        {
            _underWay.Add(new AcknowledgeGroup("t", fetch.Group, fetch.Member, last.Offset));
        }

        if (request is SettleEvents { Deliveries: not null } refusal)
        {
            _refusals.Add(refusal);
        }

        if ((request, answer) is not (ReceiveEvents receive, Received received))
        {
            return;
        }

        // Late copies of refusals matter most when their events have come again.
        _underWay.AddRange(_refusals.Where(late =>
            late.Generation == received.Generation && received.Events.Any(each => late.Offsets.Contains(each.Event.Offset.Value))));
        foreach (var some in received.Events.Select(each => each.Event.Offset.Value).Chunk(_rng.Between(1, 3)))
        {
            if (some is [var only] && receive.Group != EventChecks.MixedGroup && OneIn(2))
            {
                var number = received.Events.First(each => each.Event.Offset.Value == only).Delivery;
                var delivery = new RequireDelivery("t", receive.Group, receive.Member, received.Generation, only, number);
                _underWay.Add(delivery.Acknowledgement);
                _commits[_underWay[^1]] = delivery;
                continue;
            }

            var outcome = OneIn(3) ? Pick(Enum.GetValues<Settlement>()) : Settlement.Acknowledge;
            _underWay.Add(new SettleEvents("t", receive.Group, receive.Member, received.Generation, outcome, some)
            {
                DelayMs = outcome == Settlement.Extend || OneIn(2) ? _rng.Between(1, 1000) : null,
                Deliveries = outcome == Settlement.Refuse && !OneIn(4)
                    ? [.. some.Select(offset => received.Events.First(each => each.Event.Offset.Value == offset).Delivery)]
                    : null,
            });
        }
    }

    private EventResult? Commit(EventOperation operation)
    {
        var due = operation is ReceiveEvents { Rejoin: false } receive
            ? (ReceiveDue?)_store.Ask(new ReceiveDueQuery("t", receive.Group, receive.Member)).Result
            : null;
        var result = RestartingReplica.Apply(_store, operation, _now, bug);
        _checks.Observe(_store, operation, result, _now);
        var waits = due?.AtUnixMs > _now && (operation is ReceiveEvents { StandsIn: false } || due.StandInAtUnixMs > _now);
        EventChecks.Require(!(waits && result is Received { Events.Count: > 0 }), EventChecks.MembersAreWoken);
        var other = _replica.Append(operation, _now);
        EventChecks.Require(Show(_store, result) == Show(_replica.Store, other), EventChecks.ReplicasAgree);
        return result;
    }

    private static string Show(EventStore store, EventResult? result)
    {
        var answer = result switch
        {
            Received received => string.Join(',', received.Events.Select(each => (EventChecks.ContentOf(each.Event), each.Delivery))),
            Fetched fetched => string.Join(',', fetched.Events.Select(EventChecks.ContentOf)),
            TopicChanged changed => $"{changed.Count} {changed.NotHeld.Count}",
            _ => $"{result}",
        };
        var topic = store.TopicOf("t");
        var groups = topic.Groups.Values.Select(group => (group.Position, group.Backlog.Count, group.Missed, group.DeadLetters.Count));
        return $"{answer} {topic.Log.First} {topic.Log.Bytes} {topic.Generation} {topic.Due.UnixMs} {string.Join(',', groups)}";
    }

    private bool OneIn(int count) => _rng.Between(1, count) == 1;

    private T Pick<T>(params T[] choices) => choices[_rng.Between(0, choices.Length - 1)];
}

using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed class KafkaGroupTests
{
    private const int SessionMs = 10_000;

    private readonly EventBus _bus = new();

    public KafkaGroupTests() => _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true));

    private KafkaGroup Group => _bus.Find(new KafkaGroupQuery("g")).Group;

    /// <summary>Members act in any order, leave and fall silent. Each generation's leader gives the one partition to itself.</summary>
    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    public void Concurrent_rebalances_end_stable_and_only_one_owner_can_commit_under_seeds(int format)
    {
        _bus.Do(new AgreeOnFormat(format));
        var random = new Random(1);
        var members = Enumerable.Range(0, 4).Select(i => new Consumer(this, $"{i}")).ToList();
        for (var round = 0; round < 60; round++)
        {
            for (var step = 0; step < 40; step++, _bus.Now += random.Next(2) * random.Next(3000))
            {
                members[random.Next(members.Count)].Step(leaves: random.Next(15) == 0);
                Assert.InRange(members.Count(member => member.CanCommit()), 0, 1);
            }

            _bus.Reload();
            for (var step = 0; step < 12; step++, _bus.Now += 500)
            {
                members.ForEach(member => member.Step(leaves: false));
            }

            Assert.Equal((GroupState.Stable, 4, 1), (Group.State, Group.Members.Count, members.Count(member => member.CanCommit())));
        }
    }

    [Fact]
    public void A_static_member_that_restarts_keeps_its_partitions_and_fences_its_old_self()
    {
        Join("old", instance: "s");
        _bus.Now += 1000;
        Hear(new("old", "s", 0));
        Hear(new("old", "s", 1), [("old", [7])]);

        Assert.True(Join("new", instance: "s").Group is { State: GroupState.Stable, Generation: 1, Leader: "new" });
        Assert.Equal([7], Group.Members["new"].Assignment);
        Assert.Equal(KafkaError.FencedInstanceId, _bus.Commit(0, 1, new("old", "s", 1)));
        Assert.Equal(KafkaError.FencedInstanceId, Join("old", instance: "s", mayBeNew: false).Error);
        Assert.Equal(2, Join("newer", instance: "s", topic: 'u').Group.Generation);
    }

    [Fact]
    public void The_group_takes_a_common_protocol_and_refuses_a_member_without_one()
    {
        Join("a", protocols: "range sticky");
        Join("b", protocols: "sticky");
        Assert.Equal(KafkaError.InconsistentGroupProtocol, Join("c", protocols: "range").Error);
        _bus.Now += 1000;
        Assert.Equal("sticky", Hear(new("a", null, 0)).Group.Protocol);
    }

    [Fact]
    public void Outsiders_commit_and_delete_only_once_all_members_have_gone()
    {
        Join("a");
        _bus.Now += 1000;
        Assert.Equal(KafkaError.UnknownMemberId, _bus.Commit(0, 1));
        Assert.Equal(KafkaError.NonEmptyGroup, _bus.Run<GroupOutcome>(new DeleteKafkaGroup("g")).Error);
        _bus.Now += SessionMs;
        Assert.Equal(KafkaError.None, _bus.Commit(0, 1));
        _bus.Run<GroupOutcome>(new DeleteKafkaGroup("g"));
        Assert.Equal((0, 0), (_bus.Find(new KafkaGroupsQuery()).Length, _bus.Topic.Groups.Count));
    }

    [Fact]
    public void A_delayed_commit_cannot_undo_a_later_one_but_a_rewind_can()
    {
        var before = _bus.State.Applied.Index.Value;
        _bus.Commit(0, 20);
        Assert.Equal(KafkaError.CoordinatorLoadInProgress, _bus.Commit(0, 10, seen: before));
        Assert.Equal(KafkaError.None, _bus.Commit(0, 10, seen: _bus.State.Applied.Index.Value));
    }

    [Theory]
    [InlineData(6, 1)]
    [InlineData(7, 0)]
    public void A_member_that_dies_while_joining_expires_from_format_7_on(int format, int left)
    {
        _bus.Do(new AgreeOnFormat(format));
        Join("a");
        _bus.Reload();
        Assert.Equal(left, Group.Advance(_bus.Now + SessionMs).Members.Count);
    }

    [Fact]
    public void A_commit_keeps_its_leader_epoch_and_takes_no_heap_for_each_partition()
    {
        _bus.Do(new AgreeOnFormat(7));
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: false, Partitions: 50));
        _bus.Commit(0, 0);
        var heap = _bus.State.Context.Heap.Total;
        PartitionCommit[] commits = [.. Enumerable.Range(0, 50).Select(each => new PartitionCommit("t", each, 0, "note", each - 1))];
        _bus.Run<GroupOutcome>(new CommitWithEpochs("g", new("", null, -1), 0, commits));
        _bus.Reload();
        Assert.Equal(commits, _bus.Find(new CommitsQuery("g")).Commits);
        Assert.Equal(heap, _bus.State.Context.Heap.Total);
    }

    [Fact]
    public void Deleted_offsets_no_longer_hold_a_topic_but_those_of_a_subscription_stay()
    {
        var delete = new DeleteOffsets("g", [new("t", 0), new("t", 1)]);
        Assert.Equal(KafkaError.GroupIdNotFound, _bus.Run<GroupOutcome>(delete).Error);
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        _bus.Publish("a", "b", "c");
        _bus.Commit(0, 1);
        _bus.Run<GroupOutcome>(new CommitOffsets("ahead", new("", null, -1), 0, [new("t", 0, 3, "")]));
        Assert.Equal([new("t", "ahead", 0), new("t", "g", 2)], _bus.Find(new LagsQuery()));

        Join("a");
        Assert.Equal([KafkaError.GroupSubscribedToTopic, KafkaError.UnknownTopicOrPartition], _bus.Run<GroupOutcome>(delete).Parts!);
        Assert.Equal(2, _bus.Read("t").Count);
        Join("a", topic: 'u');
        Assert.Equal(KafkaError.None, _bus.Run<GroupOutcome>(delete).Parts![0]);
        Assert.Empty(_bus.Read("t"));
    }

    [Theory]
    [InlineData('t', 1)]
    [InlineData('u', 0)]
    public void Offsets_expire_without_a_subscription_or_after_the_last_member(char subscribed, int keptWhileStable)
    {
        _bus.Commit(0, 0);
        _bus.Do(new AgreeOnFormat(7));
        Assert.Equal(1, OffsetsAfter(60_000, retentionMs: 5000));
        Assert.Equal(1, OffsetsAfter(60_000, retentionMs: 0));
        Join("a", topic: subscribed);
        _bus.Now += 1000;
        Hear(new("a", null, 1), []);

        Assert.Equal(keptWhileStable, OffsetsAfter(6000, retentionMs: 5000));
        Assert.Equal(keptWhileStable, OffsetsAfter(SessionMs, retentionMs: 5000));
        Assert.Equal(keptWhileStable, OffsetsAfter(4999, retentionMs: 5000));
        Assert.Equal(0, OffsetsAfter(1, retentionMs: 5000));
        Assert.Empty(_bus.State.Counts.KafkaGroups.All);
    }

    private int OffsetsAfter(long passedMs, long retentionMs)
    {
        _bus.Now += passedMs;
        _bus.Reload();
        _bus.Find(new ExpiryQuery("", retentionMs, _bus.Now)).Due.ToList().ForEach(each => _bus.Run<GroupOutcome>(each));
        return _bus.Find(new CommitsQuery("g")).Commits.Length;
    }

    private GroupOutcome Join(string id, string? instance = null, string protocols = "range", char topic = 't', bool mayBeNew = true)
    {
        MemberProtocol[] all = [.. protocols.Split(' ').Select(name => new MemberProtocol(name, [0, 0, 0, 0, 0, 1, 0, 1, (byte)topic]))];
        return _bus.Run<GroupOutcome>(new JoinMember("g", "consumer", new(id, instance, "", "", SessionMs, 30_000, all), mayBeNew));
    }

    private GroupOutcome Hear(MemberName sender, (string, byte[])[]? assignments = null) =>
        _bus.Run<GroupOutcome>(new HearMember("g", sender, assignments));

    /// <summary>Follows the protocol, one request at a time.</summary>
    private sealed class Consumer(KafkaGroupTests test, string name)
    {
        private MemberName _self = new("", null, -1);
        private int _joins;
        private bool _isWaiting;
        private bool _owns;

        public bool CanCommit() => _owns && test._bus.Commit(0, 0, _self) == KafkaError.None;

        public void Step(bool leaves)
        {
            if (leaves)
            {
                test._bus.Run<GroupOutcome>(new RemoveMembers("g", [_self]));
                return;
            }

            var (group, error, _) = test.Hear(_self, [(_self.Id, [1])]);
            if (_isWaiting && group.Members.TryGetValue(_self.Id, out var member))
            {
                (_self, _isWaiting) = (_self with { Generation = group.Generation }, member.HasJoined);
            }
            else if (error != KafkaError.None || group.State == GroupState.PreparingRebalance)
            {
                var isNew = error == KafkaError.UnknownMemberId;
                (_self, _isWaiting, _owns) = (isNew ? new($"{name}-{++_joins}", null, -1) : _self, true, false);
                test.Join(_self.Id, mayBeNew: isNew);
            }
            else
            {
                _owns = group.Members[_self.Id].Assignment is [1];
            }
        }
    }
}

using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Snapshots;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

public sealed class BatchTransferTests
{
    private readonly EventHistory _history = new(new(1));
    private readonly FilingMember _leader;
    private readonly FilingMember _follower;

    public BatchTransferTests()
    {
        _leader = new(_history.Log);
        _follower = new(_history.Log);
    }

    public static TheoryData<int> Seeds => [.. Tier.Seeds(0, Tier.Pick(3, 100))];

    [Theory]
    [InlineData("plain", true)]
    [InlineData("plain", false)]
    [InlineData("streams", false)]
    [InlineData("compacted", true)]
    public void A_member_with_other_files_and_borders_receives_what_it_missed_also_after_a_deletion(string topic, bool areBatches)
    {
        _history.Publish("scratch", areBatches);
        FillBoth(topic, areBatches);
        var files = _follower.Folder.Names().Where(name => name.EndsWith(EventFile.Suffix, StringComparison.Ordinal)).ToList();
        _history.Add(new DeleteTopic("scratch"));
        _history.Publish(topic, areBatches);

        Assert.InRange(CatchUp(), 100_000, 200_000);
        Assert.Empty(files.Except(_follower.Folder.Names()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_missed_an_erasure_receives_only_the_batch_that_it_changed(bool isRewritten)
    {
        FillBoth("streams", areBatches: false);
        _leader.Snapshot();
        _history.Add(new EraseStream("streams", "k12-50"));

        Assert.InRange(CatchUp(isRewritten), 10_000, 100_000);
    }

    [Fact]
    public void An_erasure_that_does_not_shorten_its_event_reaches_the_member()
    {
        _history.Add(new Publish("streams", [new NewEvent("", "k", default)]));
        FillBoth("streams", areBatches: false);
        _history.Add(new EraseStream("streams", "k"));

        Assert.InRange(CatchUp(), 10_000, 100_000);
    }

    [Fact]
    public void A_compaction_that_touches_every_batch_sends_none_of_them_again()
    {
        FillBoth("compacted", areBatches: false);
        _leader.Snapshot();
        _history.Add(new Publish("compacted", [.. Enumerable.Range(6, 20).Select(i => new NewEvent("", $"k{i}-50", new byte[1]))]));
        _history.Add(new MaintainTopic("compacted"));
        _history.Add(new MaintainTopic("compacted"));

        Assert.InRange(CatchUp(), 1, 20_000);
        Assert.Equal(20, _follower.State.Context.Get<EventStore>().TopicOf("compacted").Log.Gaps);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_interrupted_transfer_resumes_from_another_member_with_an_older_snapshot(bool areBatches)
    {
        FillBoth("plain", areBatches);
        _history.Publish("plain", areBatches);
        _leader.Snapshot();
        var added = new FilingMember(_history.Log);
        Assert.False(added.Receive(_leader, maxBytes: 1_500_000));
        added.Folder.Crash(new(1));

        Assert.True(added.Receive(_follower));

        Assert.InRange(added.ReceivedBytes, 500_000, 750_000);
        Assert.Equal(FilingMember.EventsOf(_follower.State), FilingMember.EventsOf(added.State));
    }

    [Fact]
    public void The_batches_of_a_lost_file_are_sent_again()
    {
        FillBoth("plain", areBatches: true);
        _follower.Folder.Delete(((EventFile)_follower.State.EventArchive.Files[0]).Name);
        _history.Add(new MaintainTopic("plain"));

        Assert.InRange(CatchUp(), 500_000, 600_000);
    }

    [Theory, Long]
    [MemberData(nameof(Seeds))]
    public void Transfers_beside_retention_compaction_erasure_and_kills_give_the_senders_events(int seed) => Simulate(seed, false);

    [Fact]
    public void The_seeds_find_a_sender_that_hides_its_erasures() =>
        Assert.Contains(Enumerable.Range(0, 10), seed => Record.Exception(() => Simulate(seed, true)) is Xunit.Sdk.TrueException);

    [Fact]
    public void The_events_of_a_snapshot_that_the_journal_does_not_reach_are_not_trusted()
    {
        FillBoth("plain", areBatches: true);
        _follower.Unconfirmed.Add(_follower.Newest!.Id);
        _history.Add(new MaintainTopic("plain"));

        Assert.InRange(CatchUp(), 2_000_000, 2_200_000);
    }

    private static void Simulate(int seed, bool hidesErasures)
    {
        var random = new Random(seed);
        var history = new EventHistory(random);
        FilingMember[] members = [new(history.Log), new(history.Log), new(history.Log) { HidesErasures = hidesErasures }];
        Array.ForEach(members, member => member.Snapshot());
        for (var step = 0; step < 200; step++)
        {
            history.Step();
            var member = members[random.Next(members.Length)];
            var sender = members[random.Next(members.Length)];
            if (random.Next(4) == 0)
            {
                member.Snapshot(filesEvents: random.Next(5) > 0);
            }
            else if (random.Next(3) == 0 && sender.State.Applied.Index > member.State.Applied.Index)
            {
                var isWhole = member.Receive(sender, random.Next(2) == 0 ? random.Next(100_000) : long.MaxValue);
                member.Restart(random);
                Assert.True(!isWhole || FilingMember.EventsOf(sender.State).SequenceEqual(FilingMember.EventsOf(member.State)), $"{step}");
            }
        }

        var neverLagging = new FilingMember(history.Log);
        Array.ForEach([neverLagging, .. members], member => member.Apply());
        Assert.All(members, member => Assert.Equal(FilingMember.EventsOf(neverLagging.State), FilingMember.EventsOf(member.State)));
    }

    /// <summary>Publishes 2 MB, which the members file at different moments.</summary>
    private void FillBoth(string topic, bool areBatches)
    {
        for (var i = 1; i <= 20; i++)
        {
            _history.Publish(topic, areBatches);
            if (i % 5 == 0 || i % 7 == 0)
            {
                (i % 5 == 0 ? _follower : _leader).Snapshot();
            }
        }
    }

    private long CatchUp(bool filesEvents = true)
    {
        _leader.Snapshot(filesEvents);
        Assert.True(_follower.Receive(_leader));
        Assert.Equal(FilingMember.EventsOf(_leader.State), FilingMember.EventsOf(_follower.State));
        return _follower.ReceivedBytes;
    }
}

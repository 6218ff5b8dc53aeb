using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Snapshots.Rows;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

/// <summary>Both members begin with 2 MB of events in streams, and a store of more than that.</summary>
public sealed class RowTransferTests : IDisposable
{
    private const int WholeStore = 2_000_000;

    private readonly EventHistory _history = new(new(1));
    private readonly StoringMember _leader;
    private readonly StoringMember _follower;

    public RowTransferTests()
    {
        _leader = new(_history.Log);
        _follower = new(_history.Log);
        _history.Append(4000);
        _follower.Snapshot();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(120_000)]
    public void A_member_indexes_the_events_and_message_IDs_that_it_missed(long laterMs)
    {
        Upgrade();
        _history.Append(200);
        _history.Log.Add(new(2000 + laterMs, [new MaintainTopic("streams")]));

        Assert.InRange(_follower.CatchUpWith(_leader), 100_000, 300_000);
    }

    [Fact]
    public void A_missed_erasure_costs_only_its_batches_and_ranges()
    {
        Upgrade();
        _history.Add(new EraseStream("streams", "k7"));

        Assert.InRange(_follower.CatchUpWith(_leader), 1, WholeStore / 2);
    }

    [Fact]
    public void The_rows_of_a_deleted_topic_leave_the_store()
    {
        Upgrade();
        _history.Add(new ConfigureTopic("other", new() { IndexByKey = true }));
        _history.Append(5000, bytes: 1, "other");
        _follower.Snapshot();
        _history.Add(new DeleteTopic("other"));

        Assert.InRange(_follower.CatchUpWith(_leader), 1, 400_000);
    }

    [Fact]
    public void The_store_is_sent_whole_until_all_members_are_upgraded()
    {
        _history.Append(1);

        Assert.True(_follower.CatchUpWith(_leader) > WholeStore);
    }

    [Fact]
    public void A_member_with_a_damaged_table_takes_the_whole_store()
    {
        Upgrade();
        ((IDisposable)_follower.State.Context.Store).Dispose();
        using (var table = new DirectoryInfo(_follower.Folder.Path).GetFiles("*.table").MaxBy(file => file.Length)!.OpenWrite())
        {
            table.Position = table.Length / 2;
            table.Write(new byte[100]);
        }

        Assert.True(_follower.CatchUpWith(_leader) > WholeStore);
    }

    [Fact]
    public void A_sender_whose_store_is_closed_halfway_sends_its_files()
    {
        Upgrade();

        Assert.True(_follower.CatchUpWith(_leader, CloseAfterFirstPage) > WholeStore);

        void CloseAfterFirstPage(long offset)
        {
            if (offset > RowPage.Stride)
            {
                _leader.Stores.Lent.SingleOrDefault()?.Dispose();
            }
        }
    }

    [Fact]
    public void Members_that_catch_up_in_turn_beside_random_changes_have_the_same_rows()
    {
        Upgrade();
        for (var round = 0; round < Tier.Pick(2, 30); round++)
        {
            for (var step = 0; step < 15; step++)
            {
                _history.Step();
            }

            var received = round % 2 == 0 ? _follower.CatchUpWith(_leader) : _leader.CatchUpWith(_follower);
            Assert.InRange(received, 1, WholeStore);
        }
    }

    [Fact]
    public void A_broken_transfer_changes_no_row_and_another_leader_completes_it()
    {
        Upgrade();
        using var third = new StoringMember(_history.Log);
        StoringMember[] members = [_leader, third, _follower];
        var random = new Random(1);
        for (var round = 0; round < Tier.Pick(1, 12); round++)
        {
            var receiver = members[2];
            var before = StoringMember.RowsOf(receiver.State).ToList();
            Change(random);

            // The first page has the index of streams, and the second one the keys. After those, only the snapshot's own file is missing.
            long[] breaks = [RowPage.Stride, 2 * RowPage.Stride, random.Next(2_000_000)];
            var breakAt = breaks[round % breaks.Length];
            Assert.Throws<OperationCanceledException>(() => receiver.CatchUpWith(members[0], offset => Break(offset >= breakAt)));
            Assert.Equal(before, StoringMember.RowsOf(receiver.State));
            receiver.Restart();
            Assert.Equal(before, StoringMember.RowsOf(receiver.State));

            Change(random);
            Assert.InRange(receiver.CatchUpWith(members[1]), 1, WholeStore);
            members = [receiver, members[0], members[1]];
        }

        static void Break(bool isDue) => new CancellationToken(isDue).ThrowIfCancellationRequested();
    }

    public void Dispose()
    {
        _leader.Dispose();
        _follower.Dispose();
    }

    private void Change(Random random)
    {
        _history.Append(20);
        _history.Add(new EraseStream("streams", $"k{random.Next(1000)}"));
        for (var step = 0; step < 5; step++)
        {
            _history.Step();
            _history.Add(new Put(new[] { (byte)random.Next(1, 9) }, new byte[random.Next(5000)]));
        }
    }

    private void Upgrade() => _history.Add(new AgreeOnFormat(LogFormat.Archives));
}

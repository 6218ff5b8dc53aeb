using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

/// <content>How far readers get, and what retention makes of their offsets.</content>
public sealed partial class TransactionTests
{
    private long Lag => _bus.Find(new LagsQuery()).Single().Records;

    [Fact]
    public void An_open_transaction_holds_Kafka_consumers_only_in_its_own_partitions()
    {
        Write(_a, "open");
        Write(_b, "committed", partition: 1);
        End(_b, commits: true);
        _bus.Produce(1, [1]);
        var other = FetchCommitted(1, 0);
        Assert.Equal((2, 3, "", ""), (other.Events.Count(each => !each.IsErased), other.NextStable, Fetch(), Own));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_group_that_has_committed_its_last_record_has_no_lag_and_resumes_after_the_removed_markers(int partitions)
    {
        Recreate(partitions);
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        Write(_a, "read");
        End(_a, commits: true);
        _bus.Commit(0, 1);
        Write(_a, "aborted");
        End(_a, commits: false);
        Assert.Equal((0, 0, 0), (Lag, _bus.Group.Lag, _bus.State.Context.Topic("t").Log.Count));

        Write(_a, "next");
        End(_a, commits: true);
        _bus.Reload();
        Assert.Equal((1, "next", KafkaError.OffsetOutOfRange), (Lag, KeysOf(FetchCommitted(0, 1).Events), FetchCommitted(0, 0).Error));

        _bus.Run<Outcome>(new DeleteRecords("t", 0, -1));
        Assert.Equal(KafkaError.OffsetOutOfRange, FetchCommitted(0, 1).Error);

        Recreate(partitions);
        _bus.Produce(0, [1, 2, 3, 4, 5, 6]);
        _bus.Commit(0, 5);
        Assert.Equal(1, Lag);
    }

    [Fact]
    public void A_group_of_our_own_has_no_lag_after_the_last_record()
    {
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        Write(_a, "read");
        End(_a, commits: true);
        _bus.Acknowledge("m", _bus.Take("m", max: 1)[0].Event.Offset.Value);
        Assert.Equal((0, 0), (_bus.Group.Lag, _bus.State.Context.Topic("t").Log.Count));
        Write(_a, "aborted");
        End(_a, commits: false);
        Assert.Equal((0, 0), (_bus.Group.Lag, _bus.State.Context.Topic("t").Log.Count));
    }

    [Fact]
    public void A_group_that_commits_only_after_records_reads_them_all_and_empties_the_topic_under_seeds() =>
        Assert.All(Tier.Seeds(0, Tier.Pick(10, 300)), seed => new TransactionTests().ConsumeBesideTransactions(new(seed)));

    private void ConsumeBesideTransactions(Random random)
    {
        var offsets = new long[random.Next(1, 4)];
        Recreate(offsets.Length);
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        _bus.Commit(0, 0);
        Dictionary<TransactionSender, int> open = new() { [_a] = 0, [_b] = 0 };
        var unread = 0;
        for (var step = 0; step < 200; step++)
        {
            var sender = random.Next(2) == 0 ? _a : _b;
            var partition = random.Next(offsets.Length);
            switch (random.Next(10))
            {
                case 0:
                    _bus.Produce(partition, [1]);
                    unread++;
                    break;
                case < 3:
                    Write(sender, "k", partition);
                    open[sender]++;
                    break;
                case < 6:
                    Finish(sender);
                    break;
                default:
                    Consume(partition);
                    break;
            }

            if (open.Values.Sum() == 0)
            {
                Assert.Equal((unread == 0, unread == 0), (Lag == 0, _bus.State.Context.Topic("t").Log.Count == 0));
            }
        }

        void Finish(TransactionSender sender)
        {
            var commits = random.Next(2) == 0;
            End(sender, commits);
            unread += commits ? open[sender] : 0;
            open[sender] = 0;
        }

        void Consume(int partition)
        {
            var fetched = FetchCommitted(partition, offsets[partition]);
            Assert.Equal(KafkaError.None, fetched.Error);
            foreach (var record in fetched.Runs.SelectMany(run => run.Records).Where(each => !each.Event.IsErased).Take(2))
            {
                offsets[partition] = record.Offset + 1;
                _bus.Commit(partition, offsets[partition]);
                unread--;
            }
        }
    }

    private FetchedPartition FetchCommitted(int partition, long offset) =>
        _bus.Find(new FetchQuery([new("t", partition, offset, int.MaxValue, ReadsCommitted: true)], int.MaxValue))[0];
}

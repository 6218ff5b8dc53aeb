using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Sagas;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

/// <content>Where transactions meet retries, retention and deletions.</content>
public sealed partial class TransactionTests
{
    [Fact]
    public void An_aborted_transaction_whose_beginning_was_deleted_becomes_a_gap()
    {
        Recreate(partitions: 1);
        Write(_a, "deleted");
        _bus.Run<Outcome>(new DeleteRecords("t", 0, -1));
        for (var i = 0; i <= TopicTransactions.KeptAborted; i++)
        {
            Write(_a, "aborted");
            End(_a, commits: false);
        }

        Assert.Equal(("", 1), (Own, _bus.Topic.Gaps));
    }

    [Fact]
    public void A_batch_is_no_retry_of_one_that_was_aborted()
    {
        Write(_a, "unanswered");
        End(_a, commits: false);
        _sequences.Clear();
        Assert.Equal(KafkaError.OutOfOrderSequenceNumber, Write(_a, "unanswered").Error);
    }

    [Theory]
    [InlineData("delayed", true)]
    [InlineData("other", false)]
    public void A_batch_is_a_retry_only_with_the_same_records(string key, bool isRetry)
    {
        Write(_b, "before", partition: 1);
        Write(_a, "delayed");
        _sequences.Clear();
        _bus.Reload();
        _bus.Now++;
        Assert.Equal(isRetry ? KafkaError.None : KafkaError.OutOfOrderSequenceNumber, Write(_a, key).Error);
        Assert.Equal("delayed", Fetch(readsCommitted: false));
    }

    [Theory]
    [InlineData("events")]
    [InlineData("bytes")]
    [InlineData("age")]
    [InlineData("partition")]
    public void Retention_keeps_an_event_behind_an_open_transaction_until_sagas_have_heard_it(string limit)
    {
        _bus.Do(limit switch
        {
            "events" => new ConfigureTopic("t", new() { MaxEvents = 2 }),
            "bytes" => new ConfigureTopic("t", new() { MaxBytes = 8 }),
            "age" => new ConfigureTopic("t", new() { MaxAgeMs = 10 }),
            _ => (Operation)new ShapeTopic("t", IsNew: false, PartitionBytes: 8),
        });
        _bus.Do(new StartSaga("s", "d", default, default, ["wait"]) { Plan = new() { Subscriptions = [new(0, "t", "paid", "k")] } });
        Write(_a, "open");
        _bus.Do(new Publish("t", [new("paid", "k", new byte[1])]));
        _bus.Publish(Enumerable.Repeat("k", 20));
        Pass(10);
        Assert.True(_bus.Ask<TopicDuties>(new TopicDutiesQuery()).AwaitedAtUnixMs > _bus.Now);

        End(_a, commits: false);
        Assert.NotNull(_bus.Ask<SagaQueryResult>(new SagaQuery("s")).Saga.Flow!.MessageOf(0));
        Assert.DoesNotContain(_bus.Read("t"), each => each.Type == "paid");
    }

    [Fact]
    public void An_offset_of_a_deleted_topic_is_not_committed_to_its_successor()
    {
        _bus.Produce(0, [1, 2, 3]);
        _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [], ["g"]));
        _bus.Run<TransactionOutcome>(new StageOffsets(_a, "g", new("", null, -1), [new("t", 0, 3, "")]));
        Recreate(partitions: 2);
        Assert.Equal(KafkaError.None, End(_a, commits: true));
        Assert.Empty(_bus.Find(new CommitsQuery("g")).Commits);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_stopped_group_misses_neither_aborted_records_nor_the_ends_of_transactions(int unread)
    {
        _bus.Do(new ConfigureTopic("t", new() { MaxAgeMs = 10 }));
        Write(_a, "read");
        End(_a, commits: true);
        _bus.Acknowledge("m", _bus.Take("m", max: 1)[0].Event.Offset.Value);
        Write(_a, "aborted");
        End(_a, commits: false);
        if (unread > 0)
        {
            _bus.Publish("unread");
        }

        Pass(10);
        Assert.Equal(unread, _bus.Group.Missed);
    }

    [Fact]
    public void A_producer_that_never_returns_leaves_no_unstable_offset()
    {
        _bus.Commit(0, 0);
        _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [], ["g"]));
        _bus.Run<TransactionOutcome>(new StageOffsets(_a, "g", new("", null, -1), [new("t", 0, 3, "")]));
        _bus.Reload();
        Pass(TimeoutMs);
        Assert.True(_bus.Find(new CommitsQuery("g")) is { Commits: [{ Offset: 0 }], Unstable.Count: 0 });
    }

    [Fact]
    public void A_consumer_reaches_the_end_of_a_compacted_partition_that_ends_with_an_abort()
    {
        Recreate(partitions: 1);
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxCompactionLagMs = 1 }));
        Write(_a, "k");
        End(_a, commits: true);
        Write(_a, "k");
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: false, 3));
        Init("a");
        Assert.Equal((KafkaError.InvalidProducerEpoch, KafkaError.ProducerFenced), (Write(_a, "zombie").Error, End(_a, commits: true)));
        Pass(10);
        _bus.Reload();
        var rest = _bus.Find(new FetchQuery([new("t", 0, 1, 1, ReadsCommitted: true)], 1))[0];
        Assert.Equal(("k", "", 4, 4), (Fetch(), KeysOf(rest.Events), rest.End, rest.NextStable));
    }

    [Fact]
    public void A_delayed_commit_does_not_end_the_next_transaction_after_a_snapshot()
    {
        Write(_a, "first");
        var delayed = _a with { SeenIndex = _bus.State.Applied.Index.Value };
        End(_a, commits: true);
        Write(_a, "second");
        _bus.Reload();
        Assert.Equal((KafkaError.ConcurrentTransactions, "first"), (End(delayed, commits: true), Own));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Offsets_that_missed_their_transaction_do_not_enter_the_next_one(bool commits)
    {
        var delayed = _a with { SeenIndex = _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [], ["g"])).Index };
        End(_a, commits);
        _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [], ["g"]));
        _bus.Run<TransactionOutcome>(new StageOffsets(delayed, "g", new("", null, -1), [new("t", 0, 3, "")]));
        End(_a, commits: true);
        Assert.Empty(_bus.Find(new CommitsQuery("g")).Commits);
    }

    private void Recreate(int partitions)
    {
        _bus.Do(new DeleteTopic("t"));
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, partitions));
    }
}

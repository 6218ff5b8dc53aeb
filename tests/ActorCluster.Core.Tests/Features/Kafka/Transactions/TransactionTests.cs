using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed partial class TransactionTests
{
    private const int TimeoutMs = 60_000;

    private readonly EventBus _bus = new();
    private readonly Dictionary<(ProducerEpoch, int), int> _sequences = [];
    private readonly TransactionSender _a;
    private readonly TransactionSender _b;

    public TransactionTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 2));
        _a = Init("a");
        _b = Init("b");
    }

    private string Own => KeysOf(_bus.Read("t"));

    private long Awaited => _bus.Ask<EventsResult>(new EventsQuery("t", Offset.First, 1, 1)).Awaited;

    [Fact]
    public void Readers_stop_at_the_first_open_record_and_pass_aborted_ones()
    {
        Outcome[] written = [Write(_a, "a1"), Write(_b, "b1"), Write(_a, "a2"), Write(_a, "a3", partition: 1)];
        Assert.Equal([0, 1, 2, 0], written.Select(each => each.Number));
        Assert.Equal(("", "", "a1 b1 a2", 0), (Own, Fetch(), Fetch(readsCommitted: false), Awaited));

        End(_a, commits: true);
        _bus.Reload();
        Assert.Equal(("a1", "a1", "a3", 6), (Own, Fetch(), Fetch(partition: 1), Awaited));
        Assert.Equal(1, _bus.Find(new OffsetSearch("t", 0, OffsetSearch.Latest, ReadsCommitted: true)).Offset);

        End(_b, commits: false);
        _bus.Reload();
        Assert.Equal(("a1 a2 a3", "a1 a2", "a1 b1 a2"), (Own, Fetch(), Fetch(readsCommitted: false)));
        Assert.Equal("a1 a2 a3", KeysOf(((Fetched)_bus.Do(new FetchGroup("t", "g", "m", 10, 1000))).Events));
        Assert.Equal(4, _bus.Ask<OffsetResult>(new OffsetQuery("t", StartAt.Last)).Offset.Value);
        Assert.Equal((KafkaError.None, KafkaError.InvalidTxnState), (End(_b, commits: false), End(_b, commits: true)));
        Assert.Equal(5, Write(_a, "a4").Number);
    }

    [Fact]
    public void An_operator_sees_the_blocking_transaction_and_its_abort_fences_the_producer()
    {
        Write(_a, "a1");
        Write(_b, "b1");
        _bus.Reload();
        Assert.Equal([("a", 1L), ("b", 2L)], _bus.Find(new OpenTransactionsQuery("t")).Select(each => (each.Id, each.FirstOffset)));
        Assert.Empty(_bus.Find(new BlockedTopicsQuery(10)));

        End(_b, commits: true);
        Assert.Equal("a", Assert.Single(_bus.Find(new BlockedTopicsQuery(10))).Transaction.Id);

        _bus.Do(new AbortTransaction("t", "a"));
        Assert.Equal("b1", Own);
        Assert.Empty(_bus.Find(new OpenTransactionsQuery("t")));
        Assert.Equal(KafkaError.InvalidProducerEpoch, Write(_a, "a2").Error);
        Assert.Equal(KafkaError.ProducerFenced, End(_a, commits: true));
    }

    [Fact]
    public void A_timeout_aborts_and_fences_and_the_producer_can_recover_until_it_has_a_successor()
    {
        Write(_a, "late");
        _bus.Publish("own");
        Pass(TimeoutMs - 1);
        Assert.Equal("", Own);
        Pass(1);
        Assert.Equal(("own", KafkaError.InvalidProducerEpoch, KafkaError.ProducerFenced), (Own, Write(_a, "x").Error, End(_a, true)));

        var recover = new InitTransactions("a", TimeoutMs, _a.Producer);
        Assert.True(_bus.Run<TransactionOutcome>(recover) is { Error: KafkaError.None, Transaction.Producer.Epoch: 1 });
        Init("a");
        Assert.Equal(KafkaError.ProducerFenced, _bus.Run<TransactionOutcome>(recover).Error);

        Pass(Transaction.KeepIdleMs);
        Assert.Equal(KafkaError.InvalidProducerIdMapping, Write(_a, "forgotten").Error);
        Assert.Null(_bus.Find(new DueTransactionsQuery(0)).NextUnixMs);
    }

    [Fact]
    public void A_transaction_times_out_after_the_clock_was_set_back()
    {
        _bus.Now += 1_000_000_000;
        Write(_a, "open");
        _bus.Publish("own");
        _bus.Do(new ResetTime(_bus.Now = 5000));
        Pass(TimeoutMs);
        Assert.Equal("own", Own);
    }

    [Fact]
    public void The_last_epoch_is_followed_by_a_new_producer()
    {
        var table = _bus.State.Context.Open<TransactionTable>();
        table.Save(table.Find("a"), table.Find("a")! with { Producer = _a.Producer with { Epoch = short.MaxValue - 1 } });
        var next = Init("a");
        Assert.Equal(0, next.Producer.Epoch);
        Assert.Equal((KafkaError.InvalidProducerIdMapping, KafkaError.None), (Write(_a, "old").Error, Write(next, "new").Error));
    }

    [Fact]
    public void Offsets_are_unstable_until_the_end_and_need_a_current_member()
    {
        var stage = new StageOffsets(_a, "g", new("", null, -1), [new("t", 0, 7, "", 2)]);
        Assert.Equal(KafkaError.InvalidTxnState, _bus.Run<TransactionOutcome>(stage).Error);
        _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [], ["g"]));
        Assert.Equal(KafkaError.UnknownMemberId, _bus.Run<TransactionOutcome>(stage with { Member = new("zombie", null, 1) }).Error);
        _bus.Run<TransactionOutcome>(stage);
        Assert.True(_bus.Find(new CommitsQuery("g")) is { Commits: [], Unstable.Count: 1 });
        End(_a, commits: true);
        Assert.True(_bus.Find(new CommitsQuery("g")) is { Commits: [{ Offset: 7, LeaderEpoch: 2 }], Unstable.Count: 0 });
    }

    [Fact]
    public void A_saga_hears_a_record_only_when_it_is_committed()
    {
        _bus.Do(new StartSaga("s", "d", default, default, ["wait"]) { Plan = new() { Subscriptions = [new(0, "t", "paid", "k")] } });
        foreach (var commits in new[] { false, true })
        {
            Write(_a, "k");
            Assert.False(HasHeard());
            End(_a, commits);
            Assert.Equal(commits, HasHeard());
        }

        bool HasHeard() => _bus.Ask<SagaQueryResult>(new SagaQuery("s")).Saga.Flow!.MessageOf(0) is not null;
    }

    [Fact]
    public void Spread_and_indexed_topics_take_no_transactions()
    {
        _bus.Run<Outcome>(new ShapeTopic("spread", IsNew: true));
        _bus.State.Context.Topic("spread").Partitions.SpreadOver(["other"]);
        _bus.Do(new ConfigureTopic("indexed", new() { IndexByKey = true }));
        Assert.Equal(
            [KafkaError.OperationNotAttempted, KafkaError.PolicyViolation, KafkaError.PolicyViolation],
            _bus.Run<TransactionOutcome>(new ExtendTransaction(_a, [new("t", 0), new("spread", 0), new("indexed", 0)], [])).Parts!);

        var index = new ConfigureTopic("t", new() { IndexByKey = true });
        Write(_a, "k");
        Assert.Equal(RejectionReason.Conflict, _bus.Try(index).Rejection?.Reason);
        End(_a, commits: false);
        _bus.Do(index);
        _bus.Do(new MaintainTopic("t"));
        var keys = _bus.State.Context.Topic("t").Keys;
        Assert.Equal((0, false, ""), (keys.VersionOf("k"), keys.IsBehind, Fetch(readsCommitted: false)));
    }

    [Fact]
    public void Compaction_replaces_a_value_with_neither_an_open_nor_an_aborted_one()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxCompactionLagMs = 1 }));
        Write(_a, "k");
        End(_a, commits: true);
        Write(_a, "k");
        Pass(10);
        End(_a, commits: false);
        Pass(10);
        Assert.Equal(1, Assert.Single(_bus.Fetch(0, 0).Events).Offset.Value);
    }

    [Fact]
    public void Old_aborted_records_become_gaps_and_a_deleted_topic_keeps_nothing()
    {
        for (var i = 0; i < TopicTransactions.KeptAborted + 5; i++)
        {
            Write(_a, $"{i}");
            End(_a, commits: i == 1);
        }

        _bus.Reload();
        Assert.Equal(("1", "1", "1 5 6"), (Own, Fetch(), Fetch(readsCommitted: false)[..5]));
        Write(_a, "open");
        _bus.Do(new DeleteTopic("t"));
        _bus.Publish("anew");
        _bus.Reload();
        Assert.Equal(("anew", KafkaError.None), (Own, End(_a, commits: true)));
        _bus.Do(new DeleteTopic("t"));
        Assert.Equal(0, _bus.State.Context.Heap.Total);
    }

    [Fact]
    public void Retention_that_removes_the_beginning_of_a_transaction_does_not_show_the_rest()
    {
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 3 }));
        Array.ForEach(["1", "2", "3", "4"], key => Write(_a, key));
        Assert.Equal(("", ""), (Own, _bus.Receive("m")));
        End(_a, commits: false);
        _bus.Publish("own");
        Assert.Equal(("own", "6"), (Own, _bus.Receive("m")));
    }

    private static string KeysOf(IEnumerable<Event> all) => string.Join(' ', all.Where(each => !each.IsErased).Select(each => each.Key));

    private string Fetch(int partition = 0, bool readsCommitted = true) =>
        KeysOf(_bus.Find(new FetchQuery([new("t", partition, 0, int.MaxValue, readsCommitted)], int.MaxValue))[0].Events);

    private TransactionSender Init(string id) =>
        new(id, _bus.Run<TransactionOutcome>(new InitTransactions(id, TimeoutMs, ProducerEpoch.None)).Transaction!.Producer, long.MaxValue);

    private KafkaError End(TransactionSender sender, bool commits) =>
        _bus.Run<TransactionOutcome>(new EndTransaction(sender, commits)).Error;

    private Outcome Write(TransactionSender sender, string key, int partition = 0)
    {
        _bus.Run<TransactionOutcome>(new ExtendTransaction(sender, [new("t", partition)], []));
        var first = _sequences.GetValueOrDefault((sender.Producer, partition));
        _sequences[(sender.Producer, partition)] = first + 1;
        var sequence = new BatchSequence(sender.Producer.Id, sender.Producer.Epoch, first)
        {
            IsTransactional = true,
            SeenIndex = sender.SeenIndex,
        };
        NewEvent record = new("paid", key, new byte[1]) { Form = new(_bus.Now, false, null, default) };
        return ((Outcomes)_bus.Do(new ProduceBatches([new("t", partition, sequence, [record])]))).Parts[0];
    }

    /// <summary>Moves the clock, and does the leader's work.</summary>
    private void Pass(long ms)
    {
        _bus.Now += ms;
        _bus.Find(new DueTransactionsQuery(_bus.Now)).Due.ForEach(each => _bus.Run<TransactionOutcome>(each));
        _bus.Do(new MaintainTopic("t"));
    }
}

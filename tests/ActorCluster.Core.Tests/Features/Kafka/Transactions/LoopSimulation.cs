using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Events;

namespace ActorCluster.Core.Tests.Kafka;

/// <summary>A mistake that the simulation plants between the clients and the rules.</summary>
public enum LoopBug
{
    None,
    BatchLosesItsFlag,
    TimeoutCountsAsStored,
    OffsetsAreDropped,
    LateEndIsTrusted,
    LateBatchIsTrusted,
}

/// <summary>
/// Workers copy the numbers of topic "in" to two topics in transactions. They abort, crash and live on as zombies. Requests are lost or
/// arrive long after their repeat or their transaction, the clock jumps, and the state is reloaded.
/// </summary>
internal sealed class LoopSimulation(int seed, LoopBug bug)
{
    private const int Inputs = 2;
    private const int NumbersOfInput = 40;
    private const int TimeoutMs = 10_000;

    private readonly Random _random = new(seed);
    private readonly EventBus _bus = new();
    private readonly List<KafkaOperation> _delayed = [];
    private readonly List<Attempt> _attempts = [];

    public HashSet<Anomaly> Run()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Run<Outcome>(new ShapeTopic("in", IsNew: true, Inputs));
        var readers = new LoopReaders(_bus, _attempts);
        List<Worker> workers = [];
        for (var step = 0; step < 800; step++)
        {
            if (workers.Count < Inputs || _random.Next(80) == 0)
            {
                workers.Add(new(this, _random.Next(Inputs)));
            }

            var worker = workers[_random.Next(workers.Count)];
            if (!worker.Step(isFaulty: true) || _random.Next(150) == 0)
            {
                workers.Remove(worker);
            }

            Disturb();
            readers.ReadSome(_random);
        }

        foreach (var worker in Enumerable.Range(0, Inputs).Select(input => new Worker(this, input)))
        {
            for (var left = 5000; left > 0 && worker.Step(isFaulty: false); left--)
            {
                readers.ReadSome(_random);
            }
        }

        return readers.Judge(Inputs * NumbersOfInput);
    }

    private static KafkaOperation SentAfter(KafkaOperation request, long index) => request switch
    {
        ProducerOperation own => own with { Sender = own.Sender with { SeenIndex = index } },
        ProduceBatches([var batch]) => new ProduceBatches([batch with { Sequence = batch.Sequence with { SeenIndex = index } }]),
        _ => request,
    };

    private void Disturb()
    {
        _bus.Now += _random.Next(150) == 0 ? TimeoutMs : 10;
        if (_delayed.Count > 0 && _random.Next(12) == 0)
        {
            var at = _random.Next(_delayed.Count);
            Apply(_delayed[at]);
            _delayed.RemoveAt(at);
        }

        if (_random.Next(10) == 0)
        {
            _bus.Find(new DueTransactionsQuery(_bus.Now)).Due.ForEach(each => Apply(each));
        }

        if (_random.Next(200) == 0)
        {
            _bus.Reload();
        }
    }

    private TransactionOutcome Apply(KafkaOperation operation)
    {
        operation = (bug, operation) switch
        {
            (LoopBug.BatchLosesItsFlag, ProduceBatches([var batch])) =>
                new ProduceBatches([batch with { Sequence = batch.Sequence with { IsTransactional = false } }]),
            (LoopBug.OffsetsAreDropped, StageOffsets stage) when _random.Next(10) == 0 => stage with { Commits = [] },
            (LoopBug.LateEndIsTrusted, EndTransaction end) => end with { Sender = end.Sender with { SeenIndex = long.MaxValue } },
            (LoopBug.LateBatchIsTrusted, ProduceBatches) => SentAfter(operation, long.MaxValue),
            _ => operation,
        };
        return operation is ProduceBatches
            ? new(null, ((Outcomes)_bus.Do(operation)).Parts[0].Error) { Index = _bus.State.Applied.Index.Value }
            : _bus.Run<TransactionOutcome>(operation);
    }

    /// <returns>Null if no response arrives.</returns>
    private TransactionOutcome? Send(KafkaOperation request, bool isFaulty)
    {
        switch (isFaulty ? _random.Next(12) : -1)
        {
            case 0:
                _delayed.Add(request);
                return bug == LoopBug.TimeoutCountsAsStored && request is ProduceBatches ? new(null, KafkaError.None) : null;
            case 1:
                Apply(request);
                return null;
            default:
                return Apply(request);
        }
    }

    /// <summary>Follows the protocol, one request at a time, until it is fenced or has copied its input.</summary>
    private sealed class Worker(LoopSimulation world, int input)
    {
        private readonly Dictionary<PartitionName, int> _sequences = [];

        /// <summary>What its connections to the transaction's coordinator, the group's, and the partitions have heard of.</summary>
        private readonly long[] _seen = [0, 0, 0];
        private IEnumerator<KafkaOperation>? _requests;
        private ProducerEpoch _producer = ProducerEpoch.None;
        private bool _repeats;
        private bool _givesUp;

        private TransactionSender Sender => new($"copier-{input}", _producer, 0);

        private long Committed =>
            world._bus.Find(new CommitsQuery("g")).Commits.FirstOrDefault(each => each.Partition == input)?.Offset ?? 0;

        public bool Step(bool isFaulty)
        {
            _requests ??= Requests().GetEnumerator();
            if (!_repeats && !_requests.MoveNext())
            {
                return false;
            }

            var request = _requests.Current;
            ref var seen = ref _seen[request is StageOffsets ? 1 : request is ProduceBatches ? 2 : 0];
            var outcome = world.Send(SentAfter(request, seen), isFaulty);

            // After a silence the client connects to another node, which may lag.
            seen = outcome is null ? world._bus.State.Applied.Index.Value - world._random.Next(20) : Math.Max(seen, outcome.Index);
            _producer = request is InitTransactions && outcome?.Transaction is { } given ? given.Producer : _producer;
            _givesUp = outcome is null && request is ProduceBatches && world._random.Next(3) == 0;
            _repeats = !_givesUp && outcome?.Error
                is null or KafkaError.ConcurrentTransactions or KafkaError.CoordinatorLoadInProgress or KafkaError.NotEnoughReplicas;
            return _repeats || _givesUp || outcome!.Error == KafkaError.None;
        }

        private IEnumerable<KafkaOperation> Requests()
        {
            yield return new InitTransactions(Sender.Id, TimeoutMs, ProducerEpoch.None);
            for (var next = (int)Committed; next < NumbersOfInput; next = (int)Committed)
            {
                var count = Math.Min(world._random.Next(1, 3), NumbersOfInput - next);
                var attempt = new Attempt(world._attempts.Count, count, Aborts: world._random.Next(5) == 0);
                world._attempts.Add(attempt);
                foreach (var request in RequestsOf(attempt, next))
                {
                    yield return request;
                }
            }
        }

        private IEnumerable<KafkaOperation> RequestsOf(Attempt attempt, int next)
        {
            foreach (var number in Enumerable.Range((input * NumbersOfInput) + next, attempt.Count))
            {
                foreach (var target in LoopReaders.Topics.Select(topic => new PartitionName(topic.Key, number % topic.Value)))
                {
                    yield return new ExtendTransaction(Sender, [target], []);
                    yield return BatchOf(target, $"{attempt.Id} {number}");
                    if (_givesUp)
                    {
                        yield return new EndTransaction(Sender, Commits: false);
                        yield break;
                    }
                }
            }

            yield return new ExtendTransaction(Sender, [], ["g"]);
            yield return new StageOffsets(Sender, "g", new("", null, -1), [new("in", input, next + attempt.Count, "")]);
            attempt.IsEnded = true;
            yield return new EndTransaction(Sender, !attempt.Aborts);
            attempt.IsAcknowledged = true;
        }

        private ProduceBatches BatchOf(PartitionName target, string key)
        {
            var first = _sequences.GetValueOrDefault(target);
            _sequences[target] = first + 1;
            NewEvent record = new("", key, new byte[world._random.Next(600)]) { Form = new(world._bus.Now, false, null, default) };
            var sequence = new BatchSequence(_producer.Id, _producer.Epoch, first) { IsTransactional = true };
            return new([new(target.Topic, target.Partition, sequence, [record])]);
        }
    }
}

using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;
using ActorCluster.Modules;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// Stores one connection's batches in their order. Commands can overtake each other during a failover, so only one is under way, and the
/// batches that arrive meanwhile share the next one. Every value of acks waits for a majority's disks.
/// </summary>
internal sealed class ProduceApi(Session session)
{
    /// <summary>For a batch's topic and numbers, and the command around it.</summary>
    private const int OverheadBytes = 512;

    private readonly Queue<Waiting> _waiting = [];
    private bool _isStoring;

    private int MaxBytes => session.Cluster.Node.Settings.Requests.MaxBytes - OverheadBytes;

    public static async Task<InitProducerIdResponse> InitAsync(Session session, InitProducerIdRequest request) =>
        request.Transaction is { Length: > 0 }
            ? throw ProducedRecords.NoTransactions()
            : new(KafkaError.None, (await session.Cluster.ExecuteAsync<Outcome>(new NewProducer(), session.Closed)).Number, 0);

    /// <summary>The batches have their place in the order when this returns.</summary>
    /// <returns>Null for acks=0.</returns>
    /// <exception cref="KafkaException">A batch with acks=0 has failed. Only a closed connection can tell that.</exception>
    public async Task<ProduceResponse?> HandleAsync(ProduceRequest request, int version)
    {
        Outcome? refusal = version < 3 ? new(KafkaError.UnsupportedVersion, "only clients of Kafka 0.11 and later can produce")
            : request.Transaction is { Length: > 0 } ? ProducedRecords.NoTransactions().Outcome
            : request.Acks is < -1 or > 1 ? new(KafkaError.InvalidRequiredAcks)
            : null;
        var stored = request.Topics.Map((topic, batch) => (batch.Index, Outcome: Enqueue(topic, batch, refusal)));
        await Task.WhenAll(stored.Flat().Select(each => each.Outcome));
        if (request.Acks != 0)
        {
            return new(stored.Map((_, each) => ResponseOf(each.Index, each.Outcome.Result)));
        }

        return stored.Flat().Select(each => each.Outcome.Result).FirstOrDefault(each => each.Error != KafkaError.None) is { } failed
            ? throw new KafkaException(failed.Error, $"a batch with acks=0 was not stored: {failed.Message ?? $"{failed.Error}"}")
            : null;
    }

    private static ProducedPartition ResponseOf(int index, Outcome outcome) =>
        new(index, outcome.Error, outcome.Number, -1, outcome.Start, [], outcome.Message);

    private Task<Outcome> Enqueue(string topic, PartitionRecords batch, Outcome? refusal)
    {
        refusal ??= !session.MayWrite(topic) ? new(KafkaError.TopicAuthorizationFailed, $"it needs write permission for +topics/{topic}")
            : Names.Check("topic", topic) is { } name ? new(KafkaError.InvalidTopic, name.Message)
            : null;
        if (refusal is not null)
        {
            return Task.FromResult(refusal);
        }

        var waiting = new Waiting(topic, batch);
        lock (_waiting)
        {
            _waiting.Enqueue(waiting);
            if (!_isStoring)
            {
                _isStoring = true;
                _ = Task.Run(StoreAllAsync);
            }
        }

        return waiting.Task;
    }

    /// <summary>Batches are unpacked only as they fill a command, so a small request cannot take much memory.</summary>
    private async Task StoreAllAsync()
    {
        List<(Waiting Waiting, ProducedRecords Records)> command = [];
        for (var bytes = 0; ;)
        {
            var next = Next(mayEnd: command.Count == 0);
            var records = next is null ? null : Read(next);
            if (next is null && command.Count == 0)
            {
                return;
            }

            if (command.Count > 0 && (next is null || bytes + records?.Length > MaxBytes))
            {
                await StoreAsync(command);
                (command, bytes) = ([], 0);
            }

            if (records is not null)
            {
                command.Add((next!, records));
                bytes += records.Length;
            }
        }
    }

    private Waiting? Next(bool mayEnd)
    {
        lock (_waiting)
        {
            _isStoring = _waiting.TryDequeue(out var next) || !mayEnd;
            return next;
        }
    }

    private ProducedRecords? Read(Waiting waiting)
    {
        try
        {
            return ProducedRecords.Read(waiting.Topic, waiting.Batch, MaxBytes);
        }
        catch (Exception cause)
        {
            waiting.Fail(cause);
            return null;
        }
    }

    private async Task StoreAsync(List<(Waiting Waiting, ProducedRecords Records)> command)
    {
        try
        {
            ReadOnlyMemory<byte>[] content = [.. command.SelectMany(each => new[] { each.Records.Head, each.Records.Records })];
            var outcomes = await session.Cluster.ExecuteAsync<Outcomes>(KafkaModule.ProduceKind, content, CancellationToken.None);
            foreach (var (each, outcome) in command.Zip(outcomes.Parts))
            {
                each.Waiting.SetResult(outcome);
            }
        }
        catch (Exception cause)
        {
            // A full disk or heap can pass, so the producer should try again.
            var failure = cause is KafkaException { Error: KafkaError.PolicyViolation }
                ? new KafkaException(KafkaError.StorageError, cause.Message)
                : cause;
            command.ForEach(each => each.Waiting.Fail(failure));
        }
    }

    private sealed class Waiting(string topic, PartitionRecords batch)
        : TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Topic => topic;

        public PartitionRecords Batch => batch;

        public void Fail(Exception cause) => _ = cause is KafkaException refusal ? TrySetResult(refusal.Outcome) : TrySetException(cause);
    }
}

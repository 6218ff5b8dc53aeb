using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;
using Akka.Event;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// Stores one connection's batches for one log in their order. Commands can overtake each other during a failover, so only one is under
/// way, and the batches that arrive meanwhile share the next one. The space is null for the connection's own log.
/// </summary>
internal sealed class ProduceQueue(Session session, string? space, KafkaLimits limits, Mute mute, ILoggingAdapter logger)
{
    /// <summary>For a batch's topic and numbers, and the command around it.</summary>
    private const int OverheadBytes = 512;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly Queue<Waiting> _waiting = [];
    private readonly RetriedBatches _retried = new();
    private bool _isStoring;

    /// <summary>Set when overload has refused a batch of a closing connection. Storing later ones would leave a gap before them.</summary>
    private KafkaException? _finalRefusal;

    private int MaxBytes => limits.MaxRequestBytes - OverheadBytes;

    public Task<Outcome> Add(string topic, PartitionRecords batch)
    {
        var waiting = new Waiting(topic, batch) { SeenIndex = session.Seen.Of(new(topic, batch.Index)) };
        lock (_waiting)
        {
            _waiting.Enqueue(waiting);
            if (!_isStoring)
            {
                _isStoring = true;
                Task.Run(StoreAllAsync).Observe("the storing of Kafka batches", logger);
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
            return ProducedRecords.Read(waiting.Partition.Topic, waiting.Batch, MaxBytes, waiting.SeenIndex);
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
            var outcomes = await ExecuteAsync(content);
            foreach (var (each, outcome) in command.Zip(outcomes.Parts))
            {
                if (outcome.RefusedIndex > 0)
                {
                    session.Seen.NoteRefusal(each.Waiting.Partition, outcome.RefusedIndex);
                }

                each.Waiting.SetResult(_retried.Report(each.Waiting.Partition, outcome));
            }
        }
        catch (KafkaException refusal)
        {
            command.ForEach(each => each.Waiting.SetResult(_retried.Report(each.Waiting.Partition, refusal.Outcome)));
        }
        catch (Exception cause)
        {
            command.ForEach(each => each.Waiting.Fail(cause));
        }
    }

    /// <summary>Kafka has no error for overload. The batches wait for as long as their client does.</summary>
    private async Task<Outcomes> ExecuteAsync(ReadOnlyMemory<byte>[] content)
    {
        var target = await session.Parts.OfAsync(space);
        while (_finalRefusal is null)
        {
            try
            {
                var outcomes = await target.Log.ExecuteAsync<Outcomes>(LogKind.KafkaProduce, content, CancellationToken.None);
                mute.LastAtLeast(target.ThrottleTime);
                return outcomes;
            }
            catch (KafkaException refusal) when (refusal.IsOverload)
            {
                mute.LastAtLeast(RetryAfter);
                await mute.WaitAsync(CancellationToken.None);
                _finalRefusal = session.Closed.IsCancellationRequested ? refusal : null;
            }
        }

        throw _finalRefusal;
    }

    private sealed class Waiting(string topic, PartitionRecords batch)
        : TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public PartitionName Partition => new(topic, batch.Index);

        public PartitionRecords Batch => batch;

        public long SeenIndex { get; init; }

        public void Fail(Exception cause) => _ = cause is KafkaException refusal ? TrySetResult(refusal.Outcome) : TrySetException(cause);
    }
}

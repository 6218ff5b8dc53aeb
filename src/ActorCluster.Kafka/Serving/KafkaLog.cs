using ActorCluster.Core.Kafka;
using ActorCluster.Events;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Kafka.Serving;

/// <summary>Executes and reads in the log of one space. Its failures are <see cref="KafkaException"/>s.</summary>
internal sealed class KafkaLog(IReplica log, TimeProvider time)
{
    public long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<T> ExecuteAsync<T>(KafkaOperation operation, CancellationToken cancellation) =>
        (T)(object)(await ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), KafkaKinds.ToWire(operation)), cancellation)).Local!;

    /// <summary>The content is copied before this returns.</summary>
    public async Task<T> ExecuteAsync<T>(int kind, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellation) =>
        (T)(object)(await ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), kind, content, log.Slabs), cancellation)).Local!;

    public async Task<Machine.Wire.OperationResult> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        var answer = await log.ExecuteAsync(command, cancellation);
        if (answer.Failure is { } failure)
        {
            throw new KafkaException(ErrorOf(failure.Code), failure.Message) { IsOverload = failure.Code == Code.TooManyRequests };
        }

        return answer.Results[0];
    }

    /// <summary>Sees every acknowledged write.</summary>
    public Task<T> ReadAsync<T>(KafkaQuery<T> query, CancellationToken cancellation) => ReadAsync(query, Consistency.Lease, cancellation);

    public async Task<T> ReadAsync<T>(KafkaQuery<T> query, Consistency level, CancellationToken cancellation)
    {
        try
        {
            var answer = await log.ReadAsync(query, level, cancellation);
            return answer.Result is Found<T> found ? found.Value : throw new ReadUnavailableException($"{answer.Rejection?.Message}");
        }
        catch (ReadUnavailableException cause)
        {
            throw new KafkaException(KafkaError.NotLeaderOrFollower, cause.Message);
        }
    }

    private static KafkaError ErrorOf(Code code) => code switch
    {
        Code.Unavailable => KafkaError.NotLeaderOrFollower,
        Code.OutcomeUnknown or Code.TooManyRequests => KafkaError.RequestTimedOut,
        Code.NotFound => KafkaError.UnknownTopicOrPartition,
        Code.TooLarge => KafkaError.MessageTooLarge,
        Code.NoSpace => KafkaError.PolicyViolation,
        _ => KafkaError.InvalidRequest,
    };
}

using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Machine;
using ActorCluster.Modules;
using ActorCluster.Runtime;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Kafka.Serving;

/// <summary>The replicated state for all connections of a listener. Its failures are <see cref="KafkaException"/>s.</summary>
internal sealed class Cluster(ClusterNode node)
{
    public ClusterNode Node => node;

    public TimeProvider Time { get; } = new SchedulerTime(node.System.Scheduler);

    public BrokerDirectory Brokers { get; } = new(node);

    /// <summary>Raised with a group's name when its state or generation changes.</summary>
    public Signals GroupChanges { get; } = new();

    public long NowUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public Task<T> ExecuteAsync<T>(KafkaOperation operation, CancellationToken cancellation) =>
        ExecuteAsync<T>(KafkaModule.ChangeKind, [KafkaCoding.Encode(operation)], cancellation);

    /// <summary>The content is copied before this returns.</summary>
    public async Task<T> ExecuteAsync<T>(int kind, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellation) =>
        (T)(object)(await ExecuteAsync(CommandBytes.Of(Time.GetUtcNow(), kind, content), cancellation)).Local!;

    public async Task<Machine.Wire.OperationResult> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        var answer = await node.ExecuteAsync(command, cancellation);
        return answer.Failure is { } failure ? throw new KafkaException(ErrorOf(failure.Code), failure.Message) : answer.Results[0];
    }

    /// <summary>Sees every acknowledged write.</summary>
    public Task<T> ReadAsync<T>(KafkaQuery<T> query, CancellationToken cancellation) => ReadAsync(query, Consistency.Lease, cancellation);

    public async Task<T> ReadAsync<T>(KafkaQuery<T> query, Consistency level, CancellationToken cancellation)
    {
        try
        {
            var answer = await node.ReadAsync(query, level, cancellation);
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

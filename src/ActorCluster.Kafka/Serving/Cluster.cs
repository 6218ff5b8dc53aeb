using System.Runtime.CompilerServices;
using ActorCluster.Core.Kafka;
using ActorCluster.Events;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Kafka.Serving;

/// <summary>The replicated state of one space, for all connections to it. Its failures are <see cref="KafkaException"/>s.</summary>
internal sealed class Cluster
{
    private static readonly ConditionalWeakTable<Replica, Lazy<Cluster>> All = [];

    private Cluster(Replica replica)
    {
        (Replica, Time, Brokers) = (replica, replica.Time, new(replica));
        replica.Background.On<KafkaGroupChanged>(changed => GroupChanges.Raise(changed.Group));
    }

    public Replica Replica { get; }

    public string Id => $"{Replica.ClusterId:x16}";

    public TimeProvider Time { get; }

    public BrokerDirectory Brokers { get; }

    /// <summary>Raised with a group's name when its state or generation changes.</summary>
    public Signals GroupChanges { get; } = new();

    public long NowUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static Cluster Of(Replica replica) => All.GetValue(replica, static replica => new(() => new(replica))).Value;

    /// <summary>The space of a spread topic's partition, and the partition's number there. The space is null for any other.</summary>
    public (string? Space, int Partition) PlaceOf(string topic, int partition) =>
        partition >= 0 && Replica.View.Counts?.SpreadOf(topic) is [_, ..] spaces
            ? (spaces[partition % spaces.Count], partition / spaces.Count)
            : (null, partition);

    public async Task<T> ExecuteAsync<T>(KafkaOperation operation, CancellationToken cancellation) =>
        (T)(object)(await ExecuteAsync(CommandBytes.Of(Time.GetUtcNow(), KafkaKinds.ToWire(operation)), cancellation)).Local!;

    /// <summary>The content is copied before this returns.</summary>
    public async Task<T> ExecuteAsync<T>(int kind, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellation) =>
        (T)(object)(await ExecuteAsync(CommandBytes.Of(Time.GetUtcNow(), kind, content, Replica.Log.Requests.Slabs), cancellation)).Local!;

    public async Task<Machine.Wire.OperationResult> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        var answer = await Replica.ExecuteAsync(command, cancellation);
        return answer.Failure is { } failure ? throw new KafkaException(ErrorOf(failure.Code), failure.Message) : answer.Results[0];
    }

    /// <summary>Sees every acknowledged write.</summary>
    public Task<T> ReadAsync<T>(KafkaQuery<T> query, CancellationToken cancellation) => ReadAsync(query, Consistency.Lease, cancellation);

    public async Task<T> ReadAsync<T>(KafkaQuery<T> query, Consistency level, CancellationToken cancellation)
    {
        try
        {
            var answer = await Replica.ReadAsync(query, level, cancellation);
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

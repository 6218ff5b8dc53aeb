using System.Diagnostics;
using System.Text;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Telemetry;
using Google.Protobuf;
using KeyValue = ActorCluster.Core.Kv.KeyValue;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Kv;

/// <inheritdoc cref="IKeyValueStore"/>
internal sealed class KeyValueStore(IReplica replica) : IKeyValueStore
{
    public async Task<KeyValue?> GetAsync(string key, ReadDemand level, CancellationToken cancellationToken)
    {
        var found = await ReadAsync(new KeyRange(StrictUtf8.Encoding.GetBytes(key), default), level, cancellationToken);
        return found.Count == 0 ? null : found[0];
    }

    public Task<IReadOnlyList<KeyValue>> ListAsync(string prefix, ReadDemand level, CancellationToken cancellationToken) =>
        ReadAsync(KeyRange.Prefix(StrictUtf8.Encoding.GetBytes(prefix)), level, cancellationToken);

    public Task<long> PutAsync(string key, string value, CancellationToken cancellationToken) =>
        PutAsync(key, Encoding.UTF8.GetBytes(value), cancellationToken);

    public async Task<long> PutAsync(string key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        (await ExecuteAsync("put", new Operation { Put = Put(key, value) }, cancellationToken)).Revision;

    public async Task<bool> PutIfAsync(string key, ReadOnlyMemory<byte> value, long version, CancellationToken cancellationToken)
    {
        var put = Put(key, value);
        var answer = await ExecuteAsync(
            "txn",
            new Operation
            {
                Txn = new TxnRequest
                {
                    Compare = { new Compare { Key = put.Key, Target = Compare.Types.CompareTarget.Version, Version = version } },
                    Success = { new RequestOp { RequestPut = put } },
                },
            },
            cancellationToken);
        return answer.Results[0].Txn.Succeeded;
    }

    public async Task<bool> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        var delete = new DeleteRangeRequest { Key = ByteString.CopyFrom(key, StrictUtf8.Encoding) };
        return (await ExecuteAsync("delete", new Operation { DeleteRange = delete }, cancellationToken)).Results[0].DeleteRange.Deleted > 0;
    }

    private static PutRequest Put(string key, ReadOnlyMemory<byte> value) =>
        new() { Key = ByteString.CopyFrom(key, StrictUtf8.Encoding), Value = UnsafeByteOperations.UnsafeWrap(value) };

    private static Activity? BeginSpan(string operation) =>
        Traces.Begin(ActivityKind.Client, operation)?.SetTag("db.system.name", "actorcluster").SetTag("db.operation.name", operation);

    private async Task<Answer> ExecuteAsync(string name, Operation operation, CancellationToken cancellationToken)
    {
        using var span = BeginSpan(name);
        var answer = await replica.ExecuteAsync(CommandBytes.Of(operation), cancellationToken);
        if (answer.Failure is { } failure)
            span.Fail(failure.Code.ToString(), failure.Message);
        return answer.EnsureSuccess();
    }

    private async Task<IReadOnlyList<KeyValue>> ReadAsync(KeyRange keys, ReadDemand level, CancellationToken cancellationToken)
    {
        using var span = BeginSpan("range");
        var answer = await replica.ReadAsync(new RangeQuery(new ReadRange(keys)), level, cancellationToken);
        return answer.Result is RangeQueryResult result
            ? result.Range.KeyValues
            : throw new ArgumentException(answer.Rejection?.Message ?? "there is no answer", nameof(keys));
    }
}

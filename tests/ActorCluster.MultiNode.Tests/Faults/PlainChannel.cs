using ActorCluster.Client.Wire;
using ActorCluster.Core.Histories;
using ActorCluster.Kv.Wire;
using ActorCluster.Server;
using Google.Protobuf;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>One gRPC call to one node for each operation, as etcd's clients make it.</summary>
internal sealed class PlainChannel(GrpcClient grpc, string? space = null) : IKeyChannel
{
    public string Name => grpc.Endpoint;

    public Task<T> WriteAsync<T>(string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T> => grpc.CallAsync(method, request, parser, cancellation, InSpace());

    public async Task<KeyRead> ReadAsync(ByteString key, ReadLevel level, CancellationToken cancellation)
    {
        var metadata = level switch
        {
            ReadLevel.Lease => InSpace((ReadHeaders.Consistency, ReadHeaders.Word(Consistency.Lease))),
            ReadLevel.Bounded => InSpace((ReadHeaders.MaxAge, $"{RecordedCalls.MaxAge.TotalMilliseconds}ms")),
            _ => InSpace(),
        };
        var request = new RangeRequest { Key = key, Serializable = level == ReadLevel.Local };
        var response = await grpc.CallAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, cancellation, metadata);
        return new(response, metadata.Response);
    }

    private GrpcMetadata InSpace(params IEnumerable<(string, string)> others) =>
        new([.. space is null ? others : others.Append((SpaceHeader.Name, space))]);
}

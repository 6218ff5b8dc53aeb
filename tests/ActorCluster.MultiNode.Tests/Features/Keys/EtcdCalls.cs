using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using V3Electionpb;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>Clients that were generated from etcd's own proto files, on one connection.</summary>
internal sealed class EtcdCalls(string endpoint) : IDisposable
{
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(
        $"http://{endpoint}",
        new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler { UseProxy = false }, DisposeHttpClient = true });

    public GrpcChannel Channel => _channel;

    public KV.KVClient Kv => new(_channel);

    public Lease.LeaseClient Leases => new(_channel);

    public V3Lockpb.Lock.LockClient Locks => new(_channel);

    public Election.ElectionClient Elections => new(_channel);

    public Maintenance.MaintenanceClient Maintenance => new(_channel);

    /// <summary>When a test gives up a call.</summary>
    public static DateTime Deadline => DateTime.UtcNow.AddMinutes(2);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<T> NextAsync<T>(IAsyncStreamReader<T> stream) =>
        await stream.MoveNext(CancellationToken.None) ? stream.Current : throw new InvalidOperationException("the stream has ended");

    public async Task<long> PutAsync(string key, string value = "", long lease = 0) =>
        (await Kv.PutAsync(new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = lease })).Header.Revision;

    public async Task<long> CountAsync(string prefix) =>
        (await Kv.RangeAsync(new RangeRequest { Key = Bytes(prefix), RangeEnd = Bytes(prefix + "~"), CountOnly = true })).Count;

    public async Task<long> GrantAsync(long seconds = 600) => (await Leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = seconds })).ID;

    public async Task<LeaseKeepAliveResponse> RenewAsync(long lease)
    {
        using var call = Leases.LeaseKeepAlive(deadline: Deadline);
        await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        return await NextAsync(call.ResponseStream);
    }

    public AsyncDuplexStreamingCall<WatchRequest, WatchResponse> OpenWatches(Metadata? metadata = null) =>
        new Watch.WatchClient(_channel).Watch(metadata, Deadline);

    /// <summary>A stream with one watch. Its current response is the confirmation.</summary>
    public async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(WatchCreateRequest watch, Metadata? metadata = null)
    {
        var call = OpenWatches(metadata);
        await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = watch });
        await NextAsync(call.ResponseStream);
        return call;
    }

    public void Dispose() => _channel.Dispose();
}

using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Keys;
using ActorCluster.Keys.Protocol;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Grpc.Core;
using Xunit;

namespace ActorCluster.Tests.Kv;

/// <summary>etcd's services, constructed from their parts without a node.</summary>
public sealed class KeyServicesTests : PatientTestKit
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");
    private static readonly ByteString Value = ByteString.CopyFromUtf8("value");

    private readonly ServiceBench _bench;
    private readonly KvService _kv;
    private readonly KeyLeases _leases;

    public KeyServicesTests()
    {
        _bench = new ServiceBench(Sys);
        _kv = new(_bench, _bench.Headers, _bench.View, new KeyRoom(1 << 20, null), _bench.Settings.Requests, new AnswerLimit(1 << 20));
        _leases = new(_bench, _bench.View.LeaseDeadlines, TimeProvider.System);
    }

    private Contenders Contenders => new(_bench, _bench.View.KeyFeed, _leases, _bench.Headers, Sys.Log);

    [Fact]
    public async Task A_key_is_readable_until_its_lease_is_revoked()
    {
        var leases = new LeaseService(_bench, _leases, _bench.Headers, _bench.Gate, TimeProvider.System);
        var lease = await leases.LeaseGrant(new() { TTL = 60 }, _bench.Call());

        var put = await PutAsync(lease.ID);

        var stored = Assert.Single((await GetAsync()).Kvs);
        Assert.Equal((Value, put.Header.Revision), (stored.Value, stored.ModRevision));
        await leases.LeaseRevoke(new() { ID = lease.ID }, _bench.Call());
        Assert.Empty((await GetAsync()).Kvs);
    }

    [Fact]
    public async Task A_watch_gets_a_later_put_and_frees_its_memory_at_the_end()
    {
        var view = _bench.View;
        var settings = new WatchSettings(TimeSpan.FromHours(1), FragmentBytes: 1 << 20);
        var watches = new WatchService(
            _bench, Task.CompletedTask, _bench.Gate,
            writer => new(_bench, view.KeyFeed, view.Heap, view.HeapBudget, _bench.Headers, settings, writer));
        await PutAsync(lease: 0);
        var call = _bench.Call();
        var watching = watches.Watch(new OneRequest(new() { CreateRequest = new() { Key = Key } }), responseStream: null!, call);
        Assert.True((await call.NextAsync(WatchResponse.Parser)).Created);

        var put = await PutAsync(lease: 0);

        Assert.Equal(put.Header.Revision, Assert.Single((await call.NextAsync(WatchResponse.Parser)).Events).Kv.ModRevision);
        Assert.NotEqual(0, view.Heap.Total);
        await call.CancelAsync(watching);
        Assert.Equal(0, view.Heap.Total);
    }

    [Fact]
    public async Task A_lock_passes_to_its_waiter_after_the_unlock()
    {
        var locks = new LockService(_bench, Contenders, _bench.Headers);
        var first = await locks.Lock(new() { Name = Key }, _bench.Call());
        var second = locks.Lock(new() { Name = Key }, _bench.Call());

        var unlocked = await locks.Unlock(new() { Key = first.Key }, _bench.Call());

        Assert.Equal(unlocked.Header.Revision, (await second).Header.Revision);
    }

    [Fact]
    public async Task An_election_shows_the_value_that_its_leader_has_proclaimed()
    {
        var elections = new ElectionService(_bench, Contenders, _bench.Headers);
        var won = await elections.Campaign(new() { Name = Key }, _bench.Call());

        await elections.Proclaim(new() { Leader = won.Leader, Value = Value }, _bench.Call());

        Assert.Equal(Value, (await elections.Leader(new() { Name = Key }, _bench.Call())).Kv.Value);
    }

    private async Task<PutResponse> PutAsync(long lease) =>
        (PutResponse)(await _kv.PutAsync(new(new PutRequest { Key = Key, Value = Value, Lease = lease }), _bench.Call().Unary))!;

    private async Task<RangeResponse> GetAsync() =>
        (RangeResponse)(await _kv.RangeAsync(new(new RangeRequest { Key = Key }), _bench.Call().Unary))!;

    private sealed class OneRequest(WatchRequest request) : IAsyncStreamReader<WatchRequest>
    {
        private int _reads;

        public WatchRequest Current => request;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(++_reads == 1);
    }
}

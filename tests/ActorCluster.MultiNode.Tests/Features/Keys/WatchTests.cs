using Etcdserverpb;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Grpc;

[Collection(nameof(SteadyCluster))]
public sealed class WatchTests(SteadyCluster shared) : IDisposable
{
    private static readonly WatchRequest Progress = new() { ProgressRequest = new() };

    private readonly EtcdCalls _calls = new(shared.Cluster.Nodes[1].Client);

    [Fact]
    public async Task A_connection_with_over_a_thousand_streams_still_takes_calls()
    {
        var opening = Enumerable.Range(0, 1100).Select(_ => _calls.WatchAsync(new() { Key = Bytes("streams") }));
        var streams = await Task.WhenAll(opening).WaitAsync(TimeSpan.FromSeconds(45));
        var revision = await _calls.PutAsync("streams");
        Assert.Equal(revision, (await NextAsync(streams[^1].ResponseStream)).Events.Single().Kv.ModRevision);
    }

    [Fact]
    public async Task A_quiet_watch_is_told_the_revision_before_compactions_pass_what_it_knows()
    {
        var first = await _calls.PutAsync("busy");
        using var quiet = await _calls.WatchAsync(new() { Key = Bytes("quiet"), ProgressNotify = true });
        var last = (await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => _calls.PutAsync("busy")))).Max();
        await _calls.Kv.CompactAsync(new() { Revision = first });
        var progress = await NextAsync(quiet.ResponseStream);
        Assert.Equal((last, 0), (progress.Header.Revision, progress.Events.Count));
    }

    [Fact]
    public async Task Watches_of_one_stream_have_their_own_ids_and_end_alone()
    {
        var create = new WatchCreateRequest { Key = Bytes("ids"), WatchId = 7 };
        using var call = await _calls.WatchAsync(create);
        Assert.Contains("duplicate watch ID", (await AskAsync(call, new() { CreateRequest = create })).CancelReason);
        Assert.Equal(0, (await AskAsync(call, new() { CreateRequest = new() { Key = Bytes("ids") } })).WatchId);
        Assert.True(await AskAsync(call, new() { CancelRequest = new() { WatchId = 7 } }) is { Canceled: true, WatchId: 7 });
        await _calls.PutAsync("ids");
        Assert.True(await AskAsync(call, Progress) is { WatchId: 0, Events.Count: 1 });
        Assert.Equal(-1, (await NextAsync(call.ResponseStream)).WatchId);
    }

    [Fact]
    public async Task A_progress_comes_after_all_events_up_to_its_revision()
    {
        var revisions = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _calls.PutAsync("progress", new string('x', 600_000))));
        using var call = await _calls.WatchAsync(new() { Key = Bytes("progress"), StartRevision = revisions.Min() });
        List<long> seen = [];
        for (var next = await AskAsync(call, Progress); next.WatchId != -1; next = await NextAsync(call.ResponseStream))
        {
            seen.AddRange(next.Events.Select(change => change.Kv.ModRevision));
            Assert.Equal(seen[^1], next.Header.Revision);
        }

        Assert.Equal(revisions.Order(), seen);
        Assert.Equal(revisions.Max(), call.ResponseStream.Current.Header.Revision);
    }

    [Fact]
    public async Task A_large_revision_comes_in_fragments()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => _calls.PutAsync($"large/{i}", new string('x', 1_000_000))));
        using var call =
            await _calls.WatchAsync(new() { Key = Bytes("large/"), RangeEnd = Bytes("large0"), PrevKv = true, Fragment = true });
        await _calls.Kv.DeleteRangeAsync(new() { Key = Bytes("large/"), RangeEnd = Bytes("large0") });
        foreach (var isFragment in new[] { true, true, false })
        {
            var response = await NextAsync(call.ResponseStream);
            Assert.Equal((isFragment, 1), (response.Fragment, response.Events.Count));
        }
    }

    [Fact]
    public async Task A_client_that_does_not_read_delays_no_other_and_is_told_of_the_compaction()
    {
        using var slowClient = new EtcdCalls(shared.Cluster.Nodes[1].Client);
        using var slow = await slowClient.WatchAsync(new() { Key = Bytes("slow") });
        using var quick = await _calls.WatchAsync(new() { Key = Bytes("slow") });
        var (seen, last) = (slow.ResponseStream.Current.Header.Revision, 0L);
        for (var i = 0; i < 12; i++)
        {
            last = await _calls.PutAsync("slow", new string('x', 1_000_000));
            Assert.Equal(last, Assert.Single((await NextAsync(quick.ResponseStream)).Events).Kv.ModRevision);
        }

        await _calls.Kv.CompactAsync(new() { Revision = last });
        await _calls.CountAsync("slow");
        while (await NextAsync(slow.ResponseStream) is { Canceled: false } response)
        {
            Assert.Equal(++seen, Assert.Single(response.Events).Kv.ModRevision);
        }

        Assert.Equal(last, slow.ResponseStream.Current.CompactRevision);
    }

    [Fact, Long]
    public async Task An_idle_watch_hears_of_progress_and_of_a_lost_leader_if_it_asks()
    {
        await using var cluster = await LocalCluster.StartAsync("actorcluster.keys.watch-progress-interval = 100ms", restart: false);
        using var calls = new EtcdCalls(cluster.Nodes[0].Client);
        using var needsLeader = await calls.WatchAsync(new() { Key = Bytes("a") }, [new("hasleader", "true")]);
        var revision = await calls.PutAsync("other");
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(LocalCluster.KillAsync));
        var lost = await Assert.ThrowsAsync<RpcException>(() => NextAsync(needsLeader.ResponseStream));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (lost.StatusCode, lost.Status.Detail));
        Metadata withLeader = [new("hasleader", "true")];
        await Eventually.HoldsAsync("even a local read is refused if it needs a leader", async () => await Record.ExceptionAsync(
            async () => await calls.Kv.RangeAsync(new() { Key = Bytes("a"), Serializable = true }, withLeader)) is not null);
        using var another = calls.OpenWatches(withLeader);
        var again = await Assert.ThrowsAsync<RpcException>(() => NextAsync(another.ResponseStream));
        Assert.Equal("etcdserver: no leader", again.Status.Detail);
        Assert.Contains("etcdserver: no leader", (await calls.Maintenance.StatusAsync(new())).Errors);
        using var idle = await calls.WatchAsync(new() { Key = Bytes("a"), ProgressNotify = true });
        Assert.Equal(revision, (await NextAsync(idle.ResponseStream)).Header.Revision);
    }

    [Fact, Long]
    public async Task A_request_for_progress_without_a_majority_does_not_end_the_stream()
    {
        await using var cluster = await LocalCluster.StartAsync(restart: false);
        var leader = await cluster.LeaderAsync();
        using var calls = new EtcdCalls(leader.Client);
        var revision = await calls.PutAsync("other");
        using var watch = await calls.WatchAsync(new() { Key = Bytes("a") });
        await Task.WhenAll(cluster.Nodes.Where(node => node.Name != leader.Name).Select(LocalCluster.KillAsync));
        Assert.Equal(revision, (await AskAsync(watch, Progress)).Header.Revision);
    }

    public void Dispose() => _calls.Dispose();

    private static async Task<WatchResponse> AskAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call, WatchRequest request)
    {
        await call.RequestStream.WriteAsync(request);
        return await NextAsync(call.ResponseStream);
    }
}

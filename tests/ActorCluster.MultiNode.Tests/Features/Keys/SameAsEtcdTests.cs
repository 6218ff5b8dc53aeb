using System.Text.RegularExpressions;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>The same random requests go to a real etcd and to us. docs/reference/etcd.md lists the intended differences.</summary>
[Long]
public sealed partial class SameAsEtcdTests
{
    [FactNeeding("etcd")]
    public async Task Every_field_of_every_answer_and_event_is_that_of_etcd()
    {
        await using var etcd = new RealEtcd(members: 1);
        await using var cluster = await LocalCluster.StartAsync();
        await etcd.WhenServingAsync();
        for (var seed = 0; seed < 3; seed++)
        {
            var both = await Task.WhenAll(PlayAsync(etcd.Endpoints[0], seed), PlayAsync(cluster.Nodes[seed].Client, seed));
            foreach (var (theirs, ours) in both[0].Zip(both[1]))
            {
                Assert.True(theirs == ours, $"seed {seed}\netcd: {theirs}\nours: {ours}");
            }

            Assert.Equal(both[0].Count, both[1].Count);
        }
    }

    private static async Task<List<string>> PlayAsync(string endpoint, int seed)
    {
        using var calls = new EtcdCalls(endpoint);
        var requests = new RandomRequests(new Random(seed));
        List<string> lines = [await AskAsync(calls, new LeaseGrantRequest { ID = 1, TTL = 1000 })];
        List<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> watches = [];
        for (var round = 0; round < 15; round++)
        {
            var revision = await calls.PutAsync("0");
            watches.Add(await calls.WatchAsync(requests.Watch(revision)));
            lines.Add(Text(watches[^1].ResponseStream.Current));
            for (var i = 0; i < 30; i++)
            {
                lines.Add(await AskAsync(calls, requests.Next(revision)));
            }
        }

        var last = await calls.PutAsync("0");
        foreach (var request in RandomRequests.TouchingAll())
        {
            lines.Add(await AskAsync(calls, request));
        }

        foreach (var stream in watches.Select(watch => watch.ResponseStream))
        {
            while (!stream.Current.Canceled && stream.Current.Events.All(change => change.Kv.ModRevision <= last))
            {
                var response = await EtcdCalls.NextAsync(stream);
                lines.AddRange(response.Events.Where(change => change.Kv.ModRevision <= last).Select(Text));
            }

            lines.Add($"compacted: {stream.Current.CompactRevision}");
        }

        watches.ForEach(watch => watch.Dispose());
        lines.Add(await AskAsync(calls, new CompactionRequest { Revision = last, Physical = true }));
        return lines;
    }

    private static async Task<string> AskAsync(EtcdCalls calls, IMessage request)
    {
        try
        {
            IMessage answer = request switch
            {
                PutRequest put => await calls.Kv.PutAsync(put),
                DeleteRangeRequest delete => await calls.Kv.DeleteRangeAsync(delete),
                RangeRequest range => await calls.Kv.RangeAsync(range),
                TxnRequest txn => await calls.Kv.TxnAsync(txn),
                CompactionRequest compact => await calls.Kv.CompactAsync(compact),
                LeaseGrantRequest grant => await calls.Leases.LeaseGrantAsync(grant),
                LeaseRevokeRequest revoke => await calls.Leases.LeaseRevokeAsync(revoke),
                LeaseKeepAliveRequest renew => await calls.RenewAsync(renew.ID),
                LeaseTimeToLiveRequest left => await calls.Leases.LeaseTimeToLiveAsync(left),
                _ => await calls.Leases.LeaseLeasesAsync((LeaseLeasesRequest)request),
            };
            return $"{request.Descriptor.Name} {request}: {Text(answer)}";
        }
        catch (RpcException refusal)
        {
            return $"{request.Descriptor.Name} {request}: {refusal.StatusCode} {refusal.Status.Detail}";
        }
    }

    /// <summary>Without what depends on the cluster's identity, on the clock, or on the order of a Go map.</summary>
    private static string Text(IMessage answer) => Identity().Replace(
        answer switch
        {
            LeaseTimeToLiveResponse left =>
                $"{left.Header} {left.ID} {Math.Sign(left.TTL)} {left.GrantedTTL} {Sorted(left.Keys.Select(key => key.ToStringUtf8()))}",
            LeaseLeasesResponse all => $"{all.Header} {Sorted(all.Leases.Select(lease => $"{lease}"))}",
            _ => $"{answer}",
        },
        "$1");

    private static string Sorted(IEnumerable<string> texts) => string.Join(',', texts.Order(StringComparer.Ordinal));

    [GeneratedRegex("""("clusterId"|"memberId"|"raftTerm"): "\d+" ?""")]
    private static partial Regex Identity();
}

using ActorCluster.MultiNode.Tests.Backups.Etcd;
using ActorCluster.MultiNode.Tests.Grpc;
using Etcdserverpb;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class RestoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    private string Source => Path.Combine(_folder, "source");

    private string Data => Path.Combine(_folder, "data");

    [Theory]
    [InlineData(32, "", "cut short")]
    [InlineData(5000, "--skip-hash-check", "cut short")]
    public async Task A_refused_restore_writes_nothing(int missingBytes, string options, string reason)
    {
        await File.WriteAllBytesAsync(Source, RecordedEtcd.Read("saved.db")[..^missingBytes]);

        var result = await RestoreAsync(Data, options.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Contains(reason, result.Error);
        Assert.Equal((2, false), (result.ExitCode, Directory.Exists(Data)));
    }

    [Fact]
    public async Task The_users_of_etcd_keep_their_passwords_and_permissions()
    {
        await File.WriteAllBytesAsync(Source, RecordedEtcd.Read("saved.db"));
        Assert.Contains("revision    25", (await CommandLine.RunAsync("snapshot", "status", Source)).Output);
        await using var node = new ServedNode("n1", ServedNode.Member("n1"));
        await FoundAsync([node]);
        using var calls = new EtcdCalls(node.Client);

        var auth = new Etcdserverpb.Auth.AuthClient(calls.Channel);
        Metadata alice = [new("token", (await auth.AuthenticateAsync(new() { Name = "alice", Password = "alice-secret" })).Token)];
        var read = await calls.Kv.RangeAsync(new() { Key = Bytes("k2") }, alice);
        Assert.Equal(18, read.Kvs[0].ModRevision);
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await calls.Kv.PutAsync(new() { Key = Bytes("k2") }, alice));
        Assert.Equal(StatusCode.PermissionDenied, refusal.StatusCode);
    }

    [Fact]
    public async Task Read_models_follow_the_keys_across_the_raised_revision()
    {
        const string Models = """
            actorcluster.read-models {
              now { keys = k, table = now, key = id, columns.id { path = "$", type = INTEGER }, columns.keys.count = on }
              past { keys = k, history = on, table = past, key = id, columns.id { path = "$", type = INTEGER } }
              sent { topic = t, table = sent, key = id, columns.id { path = "$", type = INTEGER } }
            }
            """;
        await using (var old = await ServedNode.AloneAsync())
        {
            using var writer = new EtcdCalls(old.Client);
            await writer.PutAsync("k1", "1");
            await writer.PutAsync("k1", "2");
            await old.PostAsync("/v1/topics/t/events", """{"data": 9}""");
            await old.RunAsync("snapshot", "save", Source);
        }

        await using var node = new ServedNode("n1", ServedNode.Member("n1") + Models);
        await FoundAsync([node]);
        using var calls = new EtcdCalls(node.Client);

        using var fresh = await calls.WatchAsync(new() { Key = Bytes("k2") });
        Assert.Equal(await calls.PutAsync("k2", "3"), (await NextAsync(fresh.ResponseStream)).Events[0].Kv.ModRevision);
        foreach (var (table, rows) in new[] { ("now", "2,3"), ("past", "1,2,3"), ("sent", "9") })
        {
            Assert.Contains($"\"{rows}\"", await node.GetAsync($"/v1/query?sql=select+group_concat(id+order+by+id)+from+{table}"));
        }
    }

    [Long]
    [FactNeeding("etcd")]
    public async Task A_cluster_from_a_snapshot_answers_as_the_etcd_that_saved_it()
    {
        await using var etcd = new RealEtcd(1);
        await etcd.WhenServingAsync();
        using var theirs = new EtcdCalls(etcd.Endpoints[0]);
        var lease = await theirs.GrantAsync();
        var last = await WriteRandomlyAsync(theirs, lease);
        await theirs.Kv.CompactAsync(new() { Revision = 40 });
        using var snapshot = theirs.Maintenance.Snapshot(new());
        await foreach (var piece in snapshot.ResponseStream.ReadAllAsync())
        {
            await File.AppendAllBytesAsync(Source, piece.Blob.Memory);
        }

        var members = ServedNode.Member("n1") + ServedNode.Member("n2");
        await using var first = new ServedNode("n1", members);
        await using var second = new ServedNode("n2", members);
        await FoundAsync([first, second]);
        await second.StopAsync();
        await second.StartAsync();
        await second.Node.WhenServing.WaitAsync(ServedNode.Patience);
        using var ours = new EtcdCalls(second.Client);

        for (var revision = 40; revision <= last; revision += 3)
        {
            var all = new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l"), Revision = revision };
            Assert.Equal((await theirs.Kv.RangeAsync(all)).Kvs, (await ours.Kv.RangeAsync(all)).Kvs);
        }

        Assert.Equal(await RevokeAndWatchAsync(theirs, lease), await RevokeAndWatchAsync(ours, lease));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Writes enough for a tree of three levels. The transactions change their keys in random order.</summary>
    private static async Task<long> WriteRandomlyAsync(EtcdCalls calls, long lease)
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var keys = Enumerable.Range(0, 6).Select(_ => Bytes($"k{random.Next(50)}")).Distinct();
            var writes = keys.Select(key => random.Next(4) == 0
                ? new RequestOp { RequestDeleteRange = new() { Key = key } }
                : new RequestOp { RequestPut = new() { Key = key, Value = Bytes(new('v', random.Next(3000))), Lease = i % 2 * lease } });
            await calls.Kv.TxnAsync(new() { Success = { writes } });
        }

        return await calls.PutAsync("k", "", lease);
    }

    private static async Task<List<Mvccpb.Event>> RevokeAndWatchAsync(EtcdCalls calls, long lease)
    {
        var last = (await calls.Leases.LeaseRevokeAsync(new() { ID = lease })).Header.Revision;
        using var watch = await calls.WatchAsync(new() { Key = Bytes("k"), RangeEnd = Bytes("l"), StartRevision = 41, PrevKv = true });
        List<Mvccpb.Event> events = [];
        while (events.Count == 0 || events[^1].Kv.ModRevision < last)
        {
            events.AddRange((await NextAsync(watch.ResponseStream)).Events);
        }

        // The restored cluster has raised its revision.
        events.FindAll(each => each.Kv.ModRevision == last).ForEach(each => each.Kv.ModRevision = 0);
        return events;
    }

    private Task<ToolResult> RestoreAsync(string data, params string[] options) =>
        CommandLine.RunAsync(["snapshot", "restore", Source, "--data", data, .. options]);

    private async Task FoundAsync(ServedNode[] nodes, params string[] options)
    {
        foreach (var node in nodes)
        {
            var result = await RestoreAsync(node.Folder, options);
            Assert.True(result.ExitCode == 0, result.ToString());
            await node.StartAsync();
        }

        await Task.WhenAll(nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
    }
}

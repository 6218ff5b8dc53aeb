using System.IO.Compression;
using System.Net;
using System.Net.Http.Json;
using System.Text;
using ActorCluster.ActorStores;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Hosting;
using ActorCluster.Keys;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>Persistent actors, leases and users that earlier releases have written: see record-actors.</summary>
public sealed class EarlierActorsTests
{
    [Theory]
    [InlineData("4", "actors.zip")]
    [InlineData("7", "keys.zip")]
    public async Task Actors_leases_and_users_of_an_earlier_release_are_there_and_go_on(string format, string file)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", format, file), folder);
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "");
        var node = cluster.Nodes[0];
        await using var listener = await ClientListener.StartAsync(node);
        foreach (var (name, lease) in new[] { ("snapshot", 1), ("log", 2) })
        {
            await CheckEventsAsync(node.Replica.ActorCalls, name);
            await CheckSnapshotsAsync(node.Replica.ActorCalls, name);
            await CheckLeaseAndUserAsync(node, name, lease);
        }
    }

    private static async Task CheckEventsAsync(ActorCalls calls, string store)
    {
        Assert.Equal("2:e2 3:e3", await ShowAsync(new() { Id = "a" }));
        Assert.Equal("3:e3", await ShowAsync(new() { Tag = "t1" }));
        Assert.Equal("conflict", await AppendAsync(writer: 1));
        Assert.Equal("", await AppendAsync(writer: 2));
        Assert.Equal("2:e2 3:e3 4:", await ShowAsync(new()));

        Task<string> AppendAsync(long writer)
        {
            var append = new Append { Writer = writer, First = 4, Last = 4, Events = { new StoredEvent { SequenceNr = 4 } } };
            return ChangeAsync(calls, store, new() { Id = "a", Write = 4, Append = append });
        }

        async Task<string> ShowAsync(PageRequest request)
        {
            (request.Store, request.Through, request.Max) = (store, long.MaxValue, 10);
            var page = await calls.ReadAsync(request, default);
            return string.Join(' ', page.Events.Select(each => $"{each.Offset}:{each.Body.ToStringUtf8()}"));
        }
    }

    private static async Task CheckSnapshotsAsync(ActorCalls calls, string store)
    {
        Assert.Null(await ReadAsync(through: 1, part: 1));
        Assert.Equal("2.2", await ReadAsync(through: 3, part: 2));
        var last = new SnapshotPiece { Identity = 13, SequenceNr = 3, Ticks = 7, Parts = 2, Part = 2 };
        Assert.Equal("", await ChangeAsync(calls, store, new() { Id = "a", Previous = 6, Write = 7, SaveSnapshot = last }));
        Assert.Equal("3.1", await ReadAsync(through: 3, part: 1));

        async Task<string?> ReadAsync(long through, int part)
        {
            var bounds = new SnapshotBounds { MaxSequenceNr = through, MinTicks = 7, MaxTicks = 7 };
            var reply = await calls.ReadSnapshotAsync(new() { Store = store, Id = "a", Bounds = bounds, Part = part }, default);
            return reply.Piece?.Data.ToStringUtf8();
        }
    }

    private static async Task CheckLeaseAndUserAsync(ClusterNode node, string name, long lease)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://{node.Settings.Self.Http}/v3/");
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{name}")));
        using var refused = await http.PostAsJsonAsync("kv/range", new { key = "other"u8.ToArray() });
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.Equal(3600, await node.Replica.Leases.RenewAsync(lease));
        Assert.NotNull(await node.Keys.GetAsync(name));
        using var revoked = await http.PostAsync("lease/revoke", new StringContent($$"""{"ID": {{lease}}}"""));
        Assert.Equal(HttpStatusCode.OK, revoked.StatusCode);
        Assert.Null(await node.Keys.GetAsync(name));
    }

    private static async Task<string> ChangeAsync(ActorCalls calls, string store, Change change) =>
        (await calls.ChangeAsync(new Changes { Store = store, Items = { change } }, default)).Items[0].Code;
}

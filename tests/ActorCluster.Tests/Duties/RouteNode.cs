using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ActorCluster.Admission;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Keys;
using ActorCluster.Core.Storage;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Keys;
using ActorCluster.Routing;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Upkeep;
using Xunit;

namespace ActorCluster.Tests.Duties;

/// <summary>
/// A node for one test, with authentication on and two spaces. The user ann has all permissions in the space "shop", and eve has all in
/// the space "other".
/// </summary>
internal sealed class RouteNode : IAsyncDisposable
{
    public const string Named = "shop";
    public const string Root = "root";

    private static readonly string[] Lists =
        ["topics", "sagas", "workflows", "entities", "schedules", "workflow-subscriptions", "forwards"];

    /// <summary>The address of the member that a sample adds. It never answers.</summary>
    private readonly TcpListener _peer = new(IPAddress.Loopback, 0);
    private LocalCluster _cluster = null!;
    private ClientListener _listener = null!;
    private KafkaListener _kafka = null!;
    private ReplicaUse _shop;

    public static RouteTable Routes { get; } = new(FeatureList.All);

    public RouteCalls Calls { get; private set; } = null!;

    public int KafkaPort { get; } = LocalCluster.FreePorts(1)[0];

    public static async Task<RouteNode> StartAsync(string moreSettings = "")
    {
        var node = new RouteNode();
        await node.ListenAsync(moreSettings);
        await node.RequireAsync("/etcdserverpb.Auth/UserAdd", "{name:'root',password:'pw'}");
        await node.RequireAsync("/etcdserverpb.Auth/UserGrantRole", "{user:'root',role:'root'}");
        await node.RequireAsync("/etcdserverpb.Auth/AuthEnable");
        foreach (var (user, space) in new[] { ("ann", Named), ("eve", "other") })
        {
            var all = $"{{permType:'READWRITE',key:<+spaces/{space}/>,range_end:<+spaces/{space}0>}}";
            await node.RequireAsync($"PUT /v1/spaces/{{space={space}}}");
            await node.RequireAsync("/etcdserverpb.Auth/UserAdd", $"{{name:'{user}',password:'pw'}}");
            await node.RequireAsync("/etcdserverpb.Auth/RoleAdd", $"{{name:'{user}'}}");
            await node.RequireAsync("/etcdserverpb.Auth/UserGrantRole", $"{{user:'{user}',role:'{user}'}}");
            await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", $"{{name:'{user}',perm:{all}}}");
        }

        var local = node.ReplicaOf(null).Node;
        node._shop = await local.SpaceAccess.UseAsync(local.HostedSpaces.All.Single(replica => replica.Space.Name == Named));
        foreach (var replica in new[] { node.ReplicaOf(null), node.ReplicaOf(Named) })
        {
            await Eventually.HoldsAsync("the format is agreed", () => replica.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        }

        return node;
    }

    public static RouteScope ScopeOf(RouteCase sample) => Routes.All.Single(route => route.Name == sample.Name).Scope;

    public static bool IsInSpace(RouteCase sample) =>
        ScopeOf(sample) is RouteScope.Space or RouteScope.TaskHub or RouteScope.NodeUnlessNamed;

    /// <param name="space"><see cref="Named"/>, or null for the default space.</param>
    public Replica ReplicaOf(string? space) => space is null ? _cluster.Nodes[0].Replica : _shop.Replica;

    /// <summary>Creates the things that the samples rely on.</summary>
    public async Task PrepareAsync(string? space)
    {
        foreach (var given in RouteCase.Given)
        {
            await RequireAsync(given.Way, given.Body, IsInSpace(given) ? space : null);
        }
    }

    /// <summary>Sends a request as root, which must succeed.</summary>
    public async Task<string> RequireAsync(string way, string body = "{}", string? space = null)
    {
        var reply = await Calls.SendAsync(new(Effect.Given, "", way, "", body), Root, space);
        Assert.True(reply.Status == 0, $"{way}: {reply}");
        return reply.Text;
    }

    public async Task FillQuotaAsync()
    {
        await RequireAsync("/etcdserverpb.KV/Put", $"{{key:<ballast>,value:<{new string('x', 20_000)}>}}", Named);
        await RequireAsync($"PUT /v1/spaces/{{space={Named}}}/quota", "{quotaBytes:10000}");
        await Eventually.HoldsAsync("the space knows its quota", () => ReplicaOf(Named).Log.Admission.Capacity.GrowthProblem is not null);
    }

    /// <inheritdoc cref="DutyNode.ShowDisk"/>
    public void ShowDisk(long freeMiB) => FillableDisk.Show(ReplicaOf(null), freeMiB);

    /// <summary>A summary that changes when anything is stored in a space, or removed from it.</summary>
    public async Task<string> ContentAsync(string? space)
    {
        List<string> counts = [];
        foreach (var list in Lists)
        {
            var fields = JsonElement.Parse(await RequireAsync($"GET /v1/{list}", space: space)).EnumerateObject();
            counts.Add($"{fields.Single(field => field.Value.ValueKind == JsonValueKind.Array).Value.GetArrayLength()} {list}");
        }

        var replica = ReplicaOf(space);
        var keys = $"revision {replica.Status().Revision}, {replica.Leases.Ids().Count()} leases";

        // The leader records the age of leases every few seconds, without a request.
        var bytes = await replica.InspectAsync(
            state => SpaceQuota.SizeOf(replica.View) - RowSizes.Measure(state.Store, LeaseClock.Table, [], []));
        return $"{bytes} bytes, {keys}, {string.Join(", ", counts)}";
    }

    public async ValueTask DisposeAsync()
    {
        Calls.Dispose();
        _shop.Dispose();
        await _kafka.DisposeAsync();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
        _peer.Dispose();
    }

    private async Task ListenAsync(string moreSettings)
    {
        var settings = $$"""
            auth.bcrypt-cost = 4
            {{moreSettings}}
            members.n1.kafka = "127.0.0.1:{{KafkaPort}}"
            read-models.name { topic = "idle", table = "idle", key = "id", columns.id { path = "$.id", type = "TEXT" } }
            """;
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);
        _listener = await ClientListener.StartAsync(_cluster.Nodes[0]);
        _kafka = await KafkaListener.StartAsync(_cluster.Nodes[0]);
        _peer.Start();
        Calls = new($"{_cluster.Nodes[0].Settings.Self.Client}", Routes, $"{_peer.LocalEndpoint}");
    }
}

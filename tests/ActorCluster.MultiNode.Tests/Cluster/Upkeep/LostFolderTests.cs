using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Upkeep;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

/// <summary>A cluster loses folders while a service with a table is attached. It keeps all data, or says why it does not serve.</summary>
public sealed class LostFolderTests : IAsyncLifetime
{
    private const string Whole = "";
    private const string AllData = "";
    private const string HalfOfJournal = "half of the journal";

    /// <summary>A lone embedded node creates a cluster in an existing folder at an absolute path, so the service must refuse.</summary>
    private const string Stranger = "unrelated cluster";

    private const int Orders = 20;

    private readonly OrderDesk _desk = new();
    private SpaceCluster _cluster = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _desk.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [Long]
    [InlineData(1, 1, Whole, Stranger)]
    [InlineData(1, 1, "journal", "journal")]
    [InlineData(1, 1, HalfOfJournal, "loss accept")]
    [InlineData(1, 1, "snapshots", AllData)]
    [InlineData(1, 1, "shared.db", "loss accept")]
    [InlineData(3, 1, Whole, AllData)]
    [InlineData(3, 1, "journal", AllData)]
    [InlineData(3, 1, HalfOfJournal, AllData)]
    [InlineData(3, 1, "snapshots", AllData)]
    [InlineData(3, 1, "shared.db", AllData)]
    [InlineData(3, 3, Whole, "actorcluster init")]
    [InlineData(3, 3, "journal", "journal")]
    [InlineData(3, 3, HalfOfJournal, "salvage")]
    [InlineData(3, 3, "snapshots", AllData)]
    public async Task A_loss_ends_with_all_data_or_with_its_cause(int nodes, int losers, string lost, string cause)
    {
        await LoseAsync(nodes, losers, lost);

        await Task.WhenAll(_cluster.Nodes.Select(node => node.StartAsync()));

        if (cause == AllData)
        {
            await _desk.PlaceAsync("later");
            Assert.Equal(Orders + 1, await _cluster.Client.Topics.ReadAsync(OrderDesk.Topic).CountAsync());
            Assert.Equal(6, (await _cluster.Client.Shared.Counter("visits").GetAsync(SharedLevel.Majority)).Value);
        }
        else if (cause == Stranger)
        {
            await _desk.WhenAsync(HealthStatus.Unhealthy, cause);
        }
        else
        {
            await Eventually.HoldsAsync($"each node names '{cause}'", () => _cluster.Nodes.All(node => ProblemOf(node).Contains(cause)));
            Assert.DoesNotContain(
                _cluster.Nodes, node => node.Node is { WhenServing.IsCompletedSuccessfully: true, Replica.Fault.Failure: null });
        }

        Assert.Equal(cause == AllData ? Orders + 1 : Orders, await _desk.CountRowsAsync());
    }

    [Fact]
    public async Task A_service_refuses_a_new_cluster_until_it_adopts_that()
    {
        var known = await LoseAsync(nodes: 1, losers: 1, Whole);
        var found = await StartAnewAsync();

        await _desk.WhenAsync(HealthStatus.Unhealthy, "this client", known, found);
        using var http = new HttpClient { DefaultRequestHeaders = { { "actorcluster-ancestry", known } } };
        using var refused = await http.GetAsync($"http://{_cluster.Nodes[0].Http}/v1/topics");
        Assert.Equal(503, (int)refused.StatusCode);
        await _desk.StartAsync(_cluster.Endpoints, adopts: known);
        await _desk.WhenAsync(HealthStatus.Unhealthy, "the database", known, found);
        Assert.Contains(found, (await Assert.ThrowsAsync<ActorClusterException>(() => _desk.PlaceAsync("later"))).Message);
        Assert.Contains(found, (await Assert.ThrowsAsync<ActorClusterException>(() => _desk.PlaceAsync())).Message);
        Assert.Equal(Orders, await _desk.CountRowsAsync());

        await _desk.StartAsync(_cluster.Endpoints, adopts: found);
        await _desk.PlaceAsync("later");
        await Eventually.HoldsAsync("the table has only the new order", async () => await _desk.CountRowsAsync() == 1);
        await _desk.StartAsync(_cluster.Endpoints);
        await _desk.WhenAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_database_without_a_record_adopts_only_a_cluster_that_has_its_position()
    {
        await LoseAsync(nodes: 1, losers: 0, Whole);
        await _cluster.Nodes[0].StartAsync();
        await ForgetClusterAsync();
        await _desk.StartAsync(_cluster.Endpoints);
        await _desk.PlaceAsync();
        await ForgetClusterAsync();
        await _cluster.Nodes[0].StopAsync();
        Lose(_cluster.Nodes[0], Whole);

        var found = await StartAnewAsync();
        await _desk.StartAsync(_cluster.Endpoints);

        await _desk.WhenAsync(HealthStatus.Unhealthy, "a cluster with other events", found);
        Assert.Equal(Orders, await _desk.CountRowsAsync());

        async Task ForgetClusterAsync()
        {
            await _desk.StopAsync();
            const string Delete = "DELETE FROM ActorClusterProjections WHERE Name LIKE '#ancestry%'";
            Assert.Equal(1, await _desk.UseAsync(db => db.Database.ExecuteSqlRawAsync(Delete)));
        }
    }

    [Fact]
    public async Task An_accepted_loss_covers_no_later_one_and_reuses_no_revision()
    {
        await LoseAsync(nodes: 1, losers: 1, HalfOfJournal);
        var node = _cluster.Nodes[0];
        await _desk.StopAsync();
        await RefusesAsync();
        await RefusesAsync();

        Assert.Contains("the journal lacks entries", (await MemberCommands.ToolAsync(0, "loss", "accept", "--data", node.Folder)).Output);
        await node.StartAsync();
        Assert.InRange(await _cluster.Client.Keys.PutAsync("key", "the second loss"), 1_000_000_000_000_000, long.MaxValue);
        Assert.InRange(await _cluster.Client.Topics.ReadAsync(OrderDesk.Topic).CountAsync(), 1, Orders - 1);
        await MemberCommands.ToolAsync(2, "loss", "accept", "--data", node.Folder);

        await node.StopAsync();
        Cut(node, "the second loss"u8);
        await RefusesAsync();

        async Task RefusesAsync()
        {
            await node.StartAsync();
            await Eventually.HoldsAsync("the node refuses", () => node.Node.Replica.Fault.Failure is { Kind: NodeFailureKind.Refused });
            await node.StopAsync();
        }
    }

    [Fact]
    public async Task An_accepted_loss_of_the_journal_does_not_cover_the_shared_data()
    {
        await LoseAsync(nodes: 1, losers: 1, HalfOfJournal);
        var node = _cluster.Nodes[0];
        await _desk.StopAsync();
        Lose(node, "shared.db");

        foreach (var loss in new[] { "the journal lacks entries", "lacks all writes of shared data" })
        {
            await node.StartAsync();
            await Eventually.HoldsAsync($"the node refuses: {loss}", () => node.Node.Replica.Fault.Failure?.What.Contains(loss) == true);
            await node.StopAsync();
            Assert.Contains(loss, (await MemberCommands.ToolAsync(0, "loss", "accept", "--data", node.Folder)).Output);
        }

        await node.StartAsync();
        Assert.Equal(0, (await _cluster.Client.Shared.Counter("visits").GetAsync()).Value);
        Assert.Contains("shared data", ProblemOf(node));
    }

    [Fact]
    public async Task A_loss_whose_files_are_back_can_no_longer_be_accepted()
    {
        await LoseAsync(nodes: 1, losers: 0, Whole);
        var node = _cluster.Nodes[0];
        await _desk.StopAsync();
        var segments = Directory.GetFiles(Path.Combine(node.Node.Settings.DataDirectory, "journal")).ToDictionary(
            path => path, File.ReadAllBytes);
        Lose(node, HalfOfJournal);
        await node.StartAsync();
        await Eventually.HoldsAsync("the node refuses", () => node.Node.Replica.Fault.Failure is { Kind: NodeFailureKind.Refused });
        await node.StopAsync();

        await Task.WhenAll(segments.Select(segment => File.WriteAllBytesAsync(segment.Key, segment.Value)));
        await node.StartAsync();

        Assert.Equal(Orders, await _cluster.Client.Topics.ReadAsync(OrderDesk.Topic).CountAsync());
        var finding = Path.Combine(node.Node.Settings.DataDirectory, "lost-writes.txt");
        await Eventually.HoldsAsync("the finding is withdrawn", () => !File.Exists(finding));
        await MemberCommands.ToolAsync(2, "loss", "accept", "--data", node.Folder);
    }

    [Fact]
    [Long]
    public async Task A_service_is_healthy_again_when_its_own_cluster_is_back()
    {
        await LoseAsync(nodes: 1, losers: 0, Whole);
        var node = _cluster.Nodes[0];
        var (own, aside) = (node.Node.Settings.DataDirectory, node.Folder + "-aside");
        Directory.Move(own, aside);
        await _desk.WhenAsync(HealthStatus.Unhealthy, Stranger, await StartAnewAsync());

        await node.StopAsync();
        Lose(node, Whole);
        Directory.Move(aside, own);
        await node.StartAsync();

        await _desk.WhenAsync(HealthStatus.Healthy);
        Assert.Equal(Orders, await _desk.CountRowsAsync());
    }

    private static string ProblemOf(ServedNode node) =>
        node.Node.Replica.Fault.Failure?.What ?? string.Join("; ", node.Node.Replica.Status().Warnings);

    private static string AncestryOf(ServedNode node) => $"{node.Node.Replica.Group.Ancestry:x16}";

    private static void Cut(ServedNode node, ReadOnlySpan<byte> firstLost)
    {
        foreach (var path in Directory.GetFiles(Path.Combine(node.Node.Settings.DataDirectory, "journal")))
        {
            if (File.ReadAllBytes(path).AsSpan().IndexOf(firstLost) is >= 0 and var length)
            {
                using var segment = File.OpenWrite(path);
                segment.SetLength(length);
                return;
            }
        }

        Assert.Fail("no segment has the text");
    }

    private static void Lose(ServedNode node, string lost)
    {
        var path = Path.Combine(node.Node.Settings.DataDirectory, lost);
        if (lost == HalfOfJournal)
        {
            Cut(node, "address of order-10"u8);
        }
        else if (File.Exists(path))
        {
            File.Delete(path);
        }
        else
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <returns>The cluster's ancestry. Its nodes are stopped, and the service runs.</returns>
    private async Task<string> LoseAsync(int nodes, int losers, string lost)
    {
        _cluster = new() { Count = nodes };
        await _cluster.InitializeAsync();
        await _cluster.Client.Shared.Counter("visits").IncrementAsync(6, SharedLevel.All);
        await _desk.StartAsync(_cluster.Endpoints);
        await _desk.PlaceAsync([.. Enumerable.Range(1, Orders).Select(number => $"order-{number}")]);
        await Task.WhenAll(_cluster.Nodes.Select(node => node.Node.Replica.CatchUpAsync(Consistency.Linearizable, default)));
        await Task.WhenAll(_cluster.Nodes.Where(_ => lost == "snapshots").Select(node => node.Node.Replica.Maintenance.SnapshotAsync()));
        var ancestry = AncestryOf(_cluster.Nodes[0]);
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));
        Array.ForEach(_cluster.Nodes[..losers], node => Lose(node, lost));
        return ancestry;
    }

    /// <returns>The ancestry of the new cluster of one.</returns>
    private async Task<string> StartAnewAsync()
    {
        var node = _cluster.Nodes[0];
        await MemberCommands.ToolAsync(0, "init", "--data", node.Folder);
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        return AncestryOf(node);
    }
}

using System.Diagnostics;
using ActorCluster.Archive.Succession;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Orderly stops with writes that the archive does not have yet.</summary>
[Long]
public sealed class ArchiveStopTests : ArchiveTestBase
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_waits_for_its_store_and_fails_unless_that_returns(bool returns)
    {
        var member = ServedNode.Member("n1");
        await File.WriteAllTextAsync(PathOf("node.conf"), $"{member}actorcluster.archive.location = {HoconWriter.Quote(Location)}");
        NewCluster.PermitIfEmpty(PathOf("d"));
        var start = OwnProcess.Command("node", "--config", PathOf("node.conf"), "--name", "n1", "--data", PathOf("d"), "--stop-with-input");
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        using var node = Process.Start(start)!;
        try
        {
            Assert.True(await node.PrintsAsync("serves clients"));
            var address = HoconFile.Parse(member).GetString("actorcluster.members.n1.client");
            await using var client = new ActorClusterClient(address, ServedNode.Patience);
            await client.Keys.PutAsync("last", "archived");
            await Eventually.HoldsAsync("it is production", () => Directory.Exists(Path.Combine(Location, "production")));
            await BreakStoreAsync();
            await client.Keys.PutAsync("last", "in the outage");

            node.StandardInput.Close();
            Assert.True(await node.PrintsAsync("The stop waits for the archive"));
            if (returns)
            {
                FixStore();
            }

            var output = await node.StandardOutput.ReadToEndAsync();
            await node.WaitForExitAsync();
            Assert.True(node.ExitCode == (returns ? 0 : 1), output);
            Assert.True(returns || output.Contains("lacks the last writes of space default (entries"), output);
        }
        finally
        {
            node.Kill();
        }

        if (returns)
        {
            var restored = await StartAsync(prepare: each => RunAsync(0, "restore", "--data", each.Folder));
            Assert.Equal("in the outage", $"{(await restored.Client.Keys.GetAsync("last"))?.Value}");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_ended_cluster_fails_its_stop_only_if_it_has_accepted_a_write_too_late(bool writes)
    {
        var live = await StartAsync(settings: "actorcluster.archive.every = 5m");
        await WhenArchivedAsync(live);
        await (writes ? live.Client.Keys.PutAsync("last", "too late") : Task.CompletedTask);
        await RunAsync(0, "restore", "--data", PathOf("d"), "--production");
        await live.Nodes[0].Node.Replica.Services.Get<ProductionWatch>().CheckNowAsync();
        await WhenUnreadyAsync(live);

        await live.Nodes[0].Node.StopAsync();

        Assert.Equal(writes, live.Nodes[0].Node.HasUnarchivedWrites);
    }

    [Fact]
    public async Task A_stop_fills_an_archive_that_was_just_emptied()
    {
        var live = await StartAsync(settings: "actorcluster.archive.every = 5m");
        await WhenArchivedAsync(live);
        Directory.Move(Location, PathOf("lost"));
        await live.Client.Keys.PutAsync("last", "kept");

        await live.Nodes[0].Node.StopAsync();

        var restored = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder));
        Assert.Equal("kept", $"{(await restored.Client.Keys.GetAsync("last"))?.Value}");
    }

    [Fact]
    public async Task Three_members_that_stop_at_once_archive_their_last_write()
    {
        var live = await StartWithShopAsync(count: 3, "every = 5m");
        await OrderAsync(live, "last");

        await Task.WhenAll(live.Nodes.Select(node => node.Node.StopAsync()));

        Assert.Equal("last", await LastAsync(await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder))));
    }

    [Fact]
    public async Task A_leader_still_reports_its_missing_writes_after_it_has_stepped_aside()
    {
        var live = await StartWithShopAsync(count: 3);
        await BreakStoreAsync();
        await live.Client.Keys.PutAsync("last", "in the outage");
        var leader = await Eventually.GetAsync("a node leads", () =>
            Task.FromResult(live.Nodes.Select(node => node.Node).FirstOrDefault(node => node.Replica.Group.Leader == node.Name)));

        await leader.StepAsideAsync();
        await leader.StopAsync();

        Assert.True(leader.HasUnarchivedWrites);
    }
}

using ActorCluster.Core;
using ActorCluster.Journal.Segments;
using ActorCluster.Offline;
using ActorCluster.Store;
using ActorCluster.Tests.Log.Replication;
using Xunit;

namespace ActorCluster.Tests.Replication;

/// <summary>Real nodes with real files. The seeded scenario <c>Damage</c> tries many more cases.</summary>
public sealed class JournalRepairTests
{
    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];
    private static readonly string[] Values = ["first value", "second value", "third value"];

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    [Fact]
    public async Task Three_members_that_each_lost_another_entry_repair_each_other()
    {
        await using var cluster = await StoppedAsync(Names);
        DamagedSegment.FlipABit(JournalOf(Names[0]), Values[0]);
        DamagedSegment.FlipABit(JournalOf(Names[1]), Values[1]);
        DamagedSegment.Truncate(JournalOf(Names[2]), Values[2]);

        await cluster.StartNodesAsync(Names);

        Assert.All(await Task.WhenAll(cluster.Nodes.Select(RevisionAsync)), revision => Assert.Equal(4, revision));
        Assert.All(Names, name => Assert.All(Values, value => Assert.True(DamagedSegment.Has(JournalOf(name), value))));
    }

    [Fact]
    public async Task A_majority_that_lost_its_last_write_waits_for_the_member_that_has_it()
    {
        await using var cluster = await StoppedAsync(Names);
        DamagedSegment.Truncate(JournalOf(Names[1]), Values[2]);
        Directory.Delete(JournalOf(Names[2]), recursive: true);
        Array.ForEach(Names, name => File.Delete(Path.Combine(_folder, name.Name, "applied")));

        var waiting = Array.ConvertAll(Names[1..], cluster.Start);
        await Eventually.HoldsAsync("both say why they wait", () => waiting.All(node => Warns(node, "the journal has lost entry")));
        await cluster.StartNodesAsync(Names[..1]);

        await Task.WhenAll(waiting.Select(node => node.WhenServing)).WaitAsync(LocalCluster.Patience);
        Assert.Equal(4, await RevisionAsync(waiting[1]));
        Assert.False(Warns(waiting[1], "the journal"));
    }

    [Fact]
    public async Task The_only_voter_stops_over_damage_and_goes_on_with_a_warning_after_an_accepted_lost_end()
    {
        await using var cluster = await StoppedAsync(Names[..1]);
        DamagedSegment.FlipABit(JournalOf(Names[0]), Values[2]);

        var node = cluster.Start(Names[0]);
        await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
        Assert.Matches("journal is damaged at event .*restore a backup", node.Failed!.What);

        DamagedSegment.Truncate(JournalOf(Names[0]), Values[1]);
        await cluster.AcceptLossAsync(Names[0]);
        await cluster.StartNodesAsync(Names[..1]);
        Assert.True(Warns(cluster.Nodes[0], "entries 5 to 6, which this node had acknowledged: those writes are lost"));
    }

    [Fact]
    public async Task The_only_voter_loses_nothing_by_a_flipped_bit_in_a_register_or_below_its_snapshot()
    {
        await using var cluster = await StoppedAsync(Names[..1]);
        await cluster.StartNodesAsync(Names[..1]);
        Assert.Null((await cluster.Nodes[0].Registers.SetAsync("k", "in a register"u8.ToArray())).Failure);
        Assert.True(await cluster.Nodes[0].Replica.Maintenance.SnapshotAsync());
        await cluster.KillAsync(cluster.Nodes[0]);
        DamagedSegment.FlipABit(JournalOf(Names[0]), Values[0]);
        DamagedSegment.FlipABit(Path.Combine(_folder, "n1", "register-journal"), "in a register");

        await cluster.StartNodesAsync(Names[..1]);

        Assert.Equal(4, await RevisionAsync(cluster.Nodes[0]));
        Assert.Equal("in a register"u8.ToArray(), (await cluster.Nodes[0].Registers.GetAsync("k")).Value?.ToArray());
    }

    [Fact]
    public async Task A_salvage_keeps_the_entries_after_damage_that_the_snapshot_covers()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], "");
        await cluster.Nodes[0].Keys.PutAsync("k", Values[0]);
        Assert.True(await cluster.Nodes[0].Replica.Maintenance.SnapshotAsync());
        await cluster.Nodes[0].Keys.PutAsync("k", Values[1]);
        await cluster.KillAsync(cluster.Nodes[0]);
        DamagedSegment.FlipABit(JournalOf(Names[0]), Values[0]);
        using var stores = new StoreFolder(Path.Combine(_folder, "salvaged"), 16 << 20, Assert.Fail);

        var state = SalvagedState.Read(Admitted.Operations, Path.Combine(_folder, "n1"), stores, loss => Assert.Contains("damaged", loss));

        Assert.Equal(3, state.Revision.Value);
    }

    [Fact]
    [Long]
    public async Task A_node_warns_if_its_segments_are_deleted_and_their_folder_stays()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], "repair.automatic = off");

        Array.ForEach(Directory.GetFiles(JournalOf(Names[0])), File.Delete);

        await Eventually.HoldsAsync("it warns", () => Warns(cluster.Nodes[0], "the journal is gone"));
    }

    [Fact]
    public async Task A_scrub_replaces_a_damaged_segment_of_the_only_voter_before_its_next_start()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], "repair.automatic = off");
        await cluster.Nodes[0].Keys.PutAsync("k", Values[0]);
        DamagedSegment.FlipABit(JournalOf(Names[0]), Values[0]);

        var scrub = ActorCluster.Upkeep.RepairFeature.JournalScrubOf(cluster.Nodes[0].Replica);
        Assert.Contains("is damaged", await scrub.FindDamageAsync(_ => Task.CompletedTask));
        await Eventually.HoldsAsync("the segment is replaced", scrub.ReplaceAsync);

        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.StartNodesAsync(Names[..1]);
        Assert.Equal(2, await RevisionAsync(cluster.Nodes[0]));
    }

    [TheoryNeeding("unix"), Long]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_only_voter_keeps_the_writes_of_a_segment_that_is_deleted_while_it_runs(bool isNewest)
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], "");
        var node = cluster.Nodes[0];
        var log = SegmentLogs.Of(node.Replica.System)![SegmentLogs.DefaultId];
        await node.Keys.PutAsync("k", Values[0]);
        log.SealNewest();
        await node.Keys.PutAsync("k", Values[1]);

        File.Delete(Path.Combine(log.Folder.Path, log.Contents()[isNewest ? ^1 : 0].Name));
        await node.Keys.PutAsync("k", Values[2]);

        await Eventually.HoldsAsync(
            "the journal is replaced", () => node.Replica.View is { Member.Base.Value: > 0, Damage.Problem: null });
        await cluster.KillAsync(node);
        await cluster.StartNodesAsync(Names[..1]);
        Assert.Equal(4, await RevisionAsync(cluster.Nodes[0]));
    }

    private static bool Warns(ClusterNode node, string text) => node.Replica.Status().Warnings.Any(warning => warning.Contains(text));

    private static async Task<long> RevisionAsync(ClusterNode node) =>
        (await node.Replica.CatchUpAsync(Consistency.Linearizable, default)).Revision;

    private string JournalOf(NodeId name) => Path.Combine(_folder, name.Name, "journal");

    /// <summary>Each value is in a record of its own at each member.</summary>
    private async Task<LocalCluster> StoppedAsync(NodeId[] names)
    {
        var cluster = await LocalCluster.OpenAsync(_folder, names, "");
        foreach (var value in Values)
        {
            await cluster.Nodes[0].Keys.PutAsync("k", value);
            await Eventually.HoldsAsync("all have stored it", () => names.All(name => DamagedSegment.Has(JournalOf(name), value)));
        }

        await Task.WhenAll(cluster.Nodes.Select(cluster.KillAsync));
        return cluster;
    }
}

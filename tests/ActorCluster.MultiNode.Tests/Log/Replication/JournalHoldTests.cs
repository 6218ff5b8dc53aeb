using ActorCluster.Client;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.MultiNode.Tests.Upkeep;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Tests.Harness;
using ActorCluster.Upkeep;
using Xunit;
using EventStore = ActorCluster.Core.Events.EventStore;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>Members catch up from the others' journals, in files and in each kind of database.</summary>
[Long]
[Collection(PostgresCollection.Name)]
public sealed class JournalHoldTests(PostgresServer server) : IAsyncLifetime
{
    private const string ShortTail = "actorcluster { snapshot.bytes = 512KiB, raft.compaction.tail-entries = 2 }";
    private const string Files = "";
    private const string OwnSqlite = "actorcluster.journal.database = sqlite";

    private SpaceCluster _cluster = null!;
    private int _published;

    private ServedNode Absent => _cluster.Nodes[0];

    private IEnumerable<ServedNode> Others => _cluster.Nodes.Skip(1);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(Files)]
    [InlineData(OwnSqlite)]
    [InlineData(FaultCluster.SqlJournal)]
    public async Task A_rolling_restart_under_load_sends_no_snapshot(string journal)
    {
        await StartAsync(journal);
        using var stop = new CancellationTokenSource();
        var load = PublishUntilAsync(stop.Token);

        foreach (var node in _cluster.Nodes)
        {
            await LeaveBehindAsync(node);
            foreach (var other in node == Absent ? Others : [])
            {
                await other.StopAsync();
                await other.StartAsync();
            }

            Assert.Equal(0, await ReturnAsync(node));
        }

        await stop.CancelAsync();
        Assert.Equal(await load, await _cluster.Client.Topics.ReadAsync("load").CountAsync());
        await Eventually.HoldsAsync("the entries are released", () => _cluster.Nodes.All(HoldsNothing));
    }

    [FactNeeding("postgres")]
    public Task The_same_holds_on_PostgreSQL() => A_rolling_restart_under_load_sends_no_snapshot(
        $$"""actorcluster.journal { database = postgresql, connection-string = "{{server.NewDatabase()}}" }""");

    [Theory]
    [InlineData(Files)]
    [InlineData(FaultCluster.SqlJournal)]
    public async Task A_deleted_topic_waits_for_an_absent_member_and_then_leaves_the_files(string journal)
    {
        var secret = await HoldSecretAsync(journal);

        await _cluster.Client.Topics.DeleteAsync("people");
        var deletion = Others.Max(node => node.Node.Replica.View.Member.Last);
        await Eventually.HoldsAsync("the erasure has begun", () => Others.All(node => node.Node.Replica.View.Member.Base >= deletion));

        Assert.Equal(0, await _cluster.Nodes[1].Node.Replica.InspectAsync(state => Erasures.LastOfKey(state.Get<EventStore>())));
        Assert.Equal(0, await ReturnAsync(Absent));
        await AssertErasedAsync(secret);
    }

    [Theory]
    [InlineData(Files)]
    [InlineData(FaultCluster.SqlJournal)]
    public async Task An_erased_stream_does_not_wait_for_an_absent_member(string journal)
    {
        var secret = await HoldSecretAsync(journal);

        await _cluster.Client.Streams.EraseAsync("people", "ann");

        await AssertErasedAsync(secret);
    }

    [Theory]
    [InlineData(Files)]
    [InlineData(FaultCluster.SqlJournal)]
    public async Task The_hold_yields_before_a_filling_disk_refuses_events(string journal)
    {
        await StartAsync(journal);
        await LeaveBehindAsync(Absent);
        await Eventually.HoldsAsync("the entries are held", () => Others.All(node => node.Node.Replica.Log.Hold.Held?.Bytes > 2 << 20));

        Others.ToList().ForEach(node => FillableDisk.Show(node.Node.Replica, freeMiB: 257));

        await Eventually.HoldsAsync("the hold has shrunk", () => !Others.Any(node => node.Node.Replica.Log.Hold.Held?.Bytes > 1 << 20));
        Assert.NotEqual(0, await ReturnAsync(Absent));
    }

    [Fact]
    public async Task The_copy_of_a_journal_for_a_salvage_lacks_held_rows_and_fits_its_mark()
    {
        await StartAsync($"{OwnSqlite}\nactorcluster.snapshot.entries = 20");
        await _cluster.Client.Spaces.CreateAsync("a");
        await Absent.StopAsync();
        var node = _cluster.Nodes[1];
        var hosted = node.Node.Replica.Node.HostedSpaces.All.Single();
        var markFolder = SqlMarks.FolderOf(hosted.Folder.Path, SegmentLogs.DefaultId);
        await Eventually.HoldsAsync("rows are hidden", async () =>
        {
            await _cluster.Client.InSpace("a").Keys.PutAsync("k", "1");
            return JournalMark.Read(markFolder)?.Deleted > 0;
        });

        await hosted.WhileStoppedAsync(async () =>
        {
            await ReplicaJournal.CopyIntoAsync(node.Node.System, hosted.Folder);

            var mark = JournalMark.Read(markFolder)!.Value;
            using var copy = new StoredSqlite(Path.Combine(hosted.Folder.Path, "journal.db"));
            var rows = copy.Read(SegmentLogs.DefaultId).ToList();
            Assert.InRange(rows[0].SequenceNr, 2, mark.Deleted + 1);
            Assert.InRange(rows[^1].SequenceNr, mark.Deleted + 1, long.MaxValue);
        });
    }

    private static bool HoldsNothing(ServedNode node)
    {
        var folder = new DirectoryInfo(Path.Combine(node.Node.Settings.DataDirectory, "journal"));
        return node.Node.Replica.Log.Hold.Held is null && (!folder.Exists || folder.GetFiles("*.held") is []);
    }

    private async Task StartAsync(string journal)
    {
        _cluster = new() { Count = 3, Settings = $"{journal}\n{ShortTail}" };
        await _cluster.InitializeAsync();
        await _cluster.Client.AppendUncheckedAsync("people", "bob", 0, [NewEvent.Of("", "", 1)]);
    }

    private async Task<int> PublishUntilAsync(CancellationToken stop)
    {
        var count = 0;
        for (; !stop.IsCancellationRequested; count++)
        {
            await _cluster.Client.Topics.PublishAsync("load", NewEvent.Of("", "", count) with { MessageId = $"{count}" }, default);
        }

        return count;
    }

    private async Task<string> HoldSecretAsync(string journal)
    {
        await StartAsync(journal);
        await LeaveBehindAsync(Absent);
        var secret = $"{Guid.NewGuid():N}";
        await _cluster.Client.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("", "", secret)]);
        return secret;
    }

    /// <summary>Stops a node, and writes several pages that the others compact.</summary>
    private async Task LeaveBehindAsync(ServedNode node)
    {
        await node.StopAsync();
        for (var i = 0; i < 15; i++)
        {
            var large = new NewEvent("", "", FilledCluster.Value(i)) { MessageId = $"{++_published}" };
            await _cluster.Client.Topics.PublishAsync("orders", large);
        }

        var last = node.Node.Replica.View.Member.Last;
        foreach (var other in _cluster.Nodes.Where(other => other != node).Select(other => other.Node.Replica))
        {
            await Eventually.HoldsAsync(
                "the log is compacted", async () => await other.Maintenance.SnapshotAsync() && other.View.Member.Base > last);
        }
    }

    /// <summary>Starts a node, and returns how many snapshots it has needed to catch up.</summary>
    private async Task<long> ReturnAsync(ServedNode node)
    {
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        Assert.Equal(_published, await client.Topics.ReadAsync("orders").CountAsync());
        return node.Node.Replica.View.InstalledSnapshots;
    }

    private async Task AssertErasedAsync(string secret)
    {
        await Eventually.HoldsAsync(
            "the erasure has finished", () => Others.All(node => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, "erased"))));
        await Task.WhenAll(Others.Select(node => node.StopAsync()));
        var files = Others.SelectMany(node => Directory.GetFiles(node.Folder, "*", SearchOption.AllDirectories));
        Assert.DoesNotContain(files, file => File.ReadAllText(file).Contains(secret, StringComparison.Ordinal));
    }
}

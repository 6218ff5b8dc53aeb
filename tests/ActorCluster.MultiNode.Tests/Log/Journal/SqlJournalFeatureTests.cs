using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Journal;

/// <summary>The features that the loads of <see cref="SqlJournalChaosTests"/> leave out, on Akka.Persistence.Sql.</summary>
[Long]
[Collection(PostgresCollection.Name)]
public sealed class SqlJournalFeatureTests(PostgresServer server)
{
    private const string Tenant = "t-1";

    [Fact]
    public Task Spaces_workflows_streams_schedules_and_backups_work_on_SQLite() => RunAsync(() => FaultCluster.SqlJournal);

    [FactNeeding("postgres")]
    public Task The_same_holds_on_PostgreSQL() =>
        RunAsync(() => $$"""actorcluster.journal { database = postgresql, connection-string = "{{server.NewDatabase()}}" }""");

    [FactNeeding("unix")]
    public async Task Erased_streams_deleted_topics_and_deleted_spaces_leave_all_files_of_a_running_node()
    {
        await using var node = await ServedNode.AloneAsync(FaultCluster.SqlJournal);
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        var secret = $"{Guid.NewGuid():N}";
        await Task.WhenAll(client.Spaces.CreateAsync("kept"), client.Spaces.CreateAsync("deleted"));
        await client.InSpace("kept").AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("", "", secret)]);
        await client.InSpace("deleted").Keys.PutAsync("k", secret);
        await client.Topics.PublishAsync("people", NewEvent.Of("", "", secret));
        Assert.True(await IsInFilesAsync());

        await client.InSpace("kept").Streams.EraseAsync("people", "ann");
        await client.Spaces.DeleteAsync("deleted");
        await client.Topics.DeleteAsync("people");

        await Eventually.GetAsync("no file has the secret", async () => await IsInFilesAsync() ? null : "", everyMs: 500);

        // Another process reads the files, because closing one here would release SQLite's locks on it.
        async Task<bool> IsInFilesAsync()
        {
            var files = Directory.GetFiles(node.Folder, "*", SearchOption.AllDirectories);
            var read = await Tool.RunAsync(ForeignProgram.Command("cat", files));
            return read.ExitCode != 0 || read.Output.Contains(secret, StringComparison.Ordinal);
        }
    }

    private static async Task RunAsync(Func<string> newJournal)
    {
        var cluster = new SpaceCluster { Count = 3, Settings = newJournal() };
        await cluster.InitializeAsync();
        try
        {
            await using var shop = await TenantApplication.StartAsync(cluster.Endpoints, cluster.Nodes[0].Folder);
            await shop.AddTenantAsync(Tenant);
            await shop.OrderAsync(Tenant);
            await WriteAsync(cluster.Client);

            await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
            await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
            await shop.OrderAsync(Tenant);
            await shop.AssertBooksAsync(Tenant);
            await AssertKeptAsync(cluster.Client);

            await using var restored = new ServedNode("m", ServedNode.Member("m") + newJournal());
            var backup = Path.Combine(cluster.Nodes[0].Folder, "backup");
            await MemberCommands.ToolAsync(0, "snapshot", "save", backup, "--endpoints", cluster.Endpoints);
            await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", backup, "--data", restored.Folder);
            await restored.StartAsync();
            await using var client = new ActorClusterClient(restored.Client, ServedNode.Patience);
            await AssertKeptAsync(client);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    private static async Task WriteAsync(ActorClusterClient client)
    {
        var space = client.InSpace(Tenant);
        await client.Registers.SetAsync("r", "kept");
        await space.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("opened", "", 1), NewEvent.Of("closed", "", 2)]);
        await space.Schedules.PutAsync("clock", new(ScheduleTarget.Event("ticks", "due")) { Every = TimeSpan.FromSeconds(1) });
    }

    private static async Task AssertKeptAsync(ActorClusterClient client)
    {
        var space = client.InSpace(Tenant);
        Assert.Equal(2, await space.Topics.ReadAsync("ledger").CountAsync());
        Assert.Equal(2, await space.Streams.ReadAsync("people", "ann").CountAsync());
        Assert.Equal("kept", $"{(await client.Registers.GetAsync("r")).Value}");
        var ticks = await space.Topics.ReadAsync("ticks").CountAsync();
        Assert.Equal("due", (await space.Topics.SubscribeAsync("ticks", ticks + 1).FirstAsync()).Type);
    }
}

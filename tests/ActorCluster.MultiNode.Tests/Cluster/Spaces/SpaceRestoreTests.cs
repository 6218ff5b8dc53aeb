using System.Security.Cryptography;
using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Replication.Persistence;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>One node whose space "a" has a key and an event, and a backup of that cluster.</summary>
public sealed class SpaceRestoreTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 1 };

    private ActorClusterClient Client => _cluster.Client;

    private ServedNode Node => _cluster.Nodes[0];

    private string Backup => Path.Combine(Node.Folder, "all.backup");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await Client.Spaces.CreateAsync("a", quotaBytes: 1 << 30);
        await Client.Auth.AddUserAsync("user-of-the-cluster", "pw");
        await Client.Keys.PutAsync("k", "of default");
        await Client.InSpace("a").CommitAsync(new AtomicCommit().Put("k", "saved").Publish("t", NewEvent.Of("type", "key", 1)));
        await RunAsync(0, "snapshot", "save", Backup);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_deleted_space_comes_back_and_a_wrong_restore_changes_nothing()
    {
        Assert.Contains("--replace", (await RunAsync(1, "space", "restore", "a", Backup)).Error);
        Assert.Contains("choose one of default, a", (await RunAsync(2, "space", "restore", "b", Backup)).Error);
        Assert.Contains("holds the cluster", (await RunAsync(2, "space", "restore", "default", Backup)).Error);
        await Client.Spaces.DeleteAsync("a");
        var damaged = await File.ReadAllBytesAsync(Backup);
        damaged[damaged.Length / 2] ^= 1;
        foreach (var bytes in new[] { damaged, damaged[..100], [] })
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => Client.Spaces.RestoreAsync("a", new MemoryStream(bytes)));
            Assert.Equal(ErrorCodes.Invalid, refusal.Code);
        }

        await RunAsync(0, "space", "restore", "a", Backup);

        await AssertSavedAsync(Client.InSpace("a"));
        await Eventually.HoldsAsync("the seeds are deleted", () =>
            Directory.GetDirectories(Path.Combine(Node.Node.Settings.DataDirectory, "seeds")).Length == 0);
    }

    [Fact]
    [Long]
    public async Task A_replaced_space_keeps_its_quota_and_its_data_is_put_aside()
    {
        var folder = Path.Combine(Node.Folder, "backups");
        var saved = Node.Node.Replica;
        await new ScheduledBackups(saved, saved.Group, saved.SideData, new(folder, TimeSpan.FromHours(1), 1)).SaveIfDueAsync();
        await Client.InSpace("a").Keys.PutAsync("k", "later");
        var manifest = Directory.GetFiles(Path.Combine(folder, "n1"), "*.manifest").Single();

        await RunAsync(0, "space", "restore", "a", manifest, "--replace");

        await Eventually.HoldsAsync("the old data is put aside", () => SpaceCluster.FoldersOf(Node, "a").Any(IsPutAside));
        await Node.StopAsync();
        await Node.StartAsync();
        await AssertSavedAsync(Client.InSpace("a"));
        Assert.InRange(await Client.InSpace("a").Keys.PutAsync("k", "new"), 1_000_000_000, long.MaxValue);
        Assert.Equal(1 << 30, (await _cluster.FindAsync("a")).QuotaBytes);

        static bool IsPutAside(string path) => path.EndsWith(PutAsideData.Suffix, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task A_default_space_becomes_a_named_one_with_its_audit_trail_but_without_its_users()
    {
        await using var own = Node.Node.CreateClient();
        await using var file = File.OpenRead(Backup);
        await own.Spaces.RestoreAsync("moved", file, new() { FromSpace = "default" });

        Assert.Equal("of default", $"{(await own.InSpace("moved").Keys.GetAsync("k"))?.Value}");
        var saved = new MemoryStream();
        await own.InSpace("moved").Backups.SaveAsync(saved);
        var hash = Node.Node.Replica.View.Auth.Current.State.Users["user-of-the-cluster"].PasswordHash;
        Assert.NotEqual(-1, (await File.ReadAllBytesAsync(Backup)).AsSpan().IndexOf(hash.Span));
        Assert.Equal(-1, saved.ToArray().AsSpan().IndexOf(hash.Span));
        var trail = await Client.Calls.InSpace("moved").SendAsync(new(HttpMethod.Get, "/v1/audit"), Repetition.Read, default);
        Assert.Contains("user-of-the-cluster", $"{trail}");
    }

    [Fact]
    [Long]
    public async Task A_large_tenant_moves_to_another_cluster_under_another_name()
    {
        var value = RandomNumberGenerator.GetBytes(1 << 20);
        for (var i = 0; i < 40; i++)
        {
            await Client.InSpace("a").Keys.PutAsync($"large/{i}", value);
        }

        await RunAsync(0, "snapshot", "save", Backup, "--space", "a");
        Assert.Contains("exists", (await RunAsync(1, "space", "restore", "a", Backup)).Error);
        var other = new SpaceCluster();
        await other.InitializeAsync();
        try
        {
            await MemberCommands.ToolAsync(0, "space", "restore", "b", Backup, "-e", other.Nodes[3].Client);

            Assert.Equal(3, (await other.FindAsync("b")).Nodes.Count);
            await AssertSavedAsync(other.Client.InSpace("b"));
            Assert.Equal(40, await other.Client.InSpace("b").Keys.CountAsync("large/"));
        }
        finally
        {
            await other.DisposeAsync();
        }
    }

    private static async Task AssertSavedAsync(IActorCluster space)
    {
        Assert.Equal("saved", $"{(await space.Keys.GetAsync("k"))?.Value}");
        Assert.Equal("key", (await space.Topics.ReadAsync("t").SingleAsync()).Key);
        Assert.Equal(2, await space.Topics.PublishAsync("t", NewEvent.Of("type", "key", 2)));
    }

    private Task<ToolResult> RunAsync(int exitCode, params string[] arguments) =>
        MemberCommands.ToolAsync(exitCode, [.. arguments, "-e", Node.Client]);
}

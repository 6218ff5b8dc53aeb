using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierPlatformTests;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The cluster, archive and database of an application on 0.8.0: see record-application in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierApplicationTests : IAsyncLifetime
{
    private readonly string _recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");
    private string[][] _answers = [];
    private RecordedTime _time = null!;

    public enum Origin
    {
        Folder,
        Backup,
        Archive,
    }

    public async Task InitializeAsync()
    {
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", "10", "application.zip"), _recorded);
        _answers = [.. File.ReadLines(PathOf("answers")).Select(line => line.Split(' ', 3))];
        var last = JsonNode.Parse(_answers.Single(answer => answer[1] == "workflows/log-print")[2])!;
        _time = new((DateTimeOffset)last["createdAt"]! + TimeSpan.FromMinutes(2));
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_recorded, recursive: true);
    }

    [Theory]
    [InlineData(Origin.Folder)]
    [InlineData(Origin.Backup)]
    [InlineData(Origin.Archive)]
    public async Task Cancels_limited_work_and_the_database_go_on(Origin origin)
    {
        await UnpackAsync(origin);
        await StartAsync();
        await CompareAsync(_answers);

        await Task.WhenAll(RecordedWork.FinishAsync(_node, "snapshot"), RecordedWork.FinishAsync(_node, "log"), DepositAsync());
    }

    [Fact]
    public async Task The_history_from_before_the_restore_can_still_be_verified_and_restored()
    {
        await ArchiveAsync("verify", "first");
        await ArchiveAsync("restore", "first", "--data", _node.Folder);
        await StartAsync();

        await CompareAsync([.. _answers.Where(answer => answer[1].StartsWith("workflows/snapshot-") && answer[1].EndsWith("/history"))]);
        using var http = HttpOf(_node, "default");
        Assert.DoesNotContain("log-order", await http.GetStringAsync("workflows"));
    }

    [Fact]
    public async Task An_upgraded_node_continues_its_history_in_the_archive()
    {
        await UnpackAsync(Origin.Folder);
        await StartAsync($"""
            actorcluster.archive.location = {HoconWriter.Quote(PathOf("archive"))}
            actorcluster.archive.key-file = {HoconWriter.Quote(PathOf("archive.key"))}
            """);
        await using var client = new ActorClusterClient(OptionsOf(_node, "default"));
        await client.Keys.PutAsync("upgraded", "yes");
        await client.Topics.DeleteAsync("accounts");
        await Eventually.HoldsAsync("the archive has both", async () => (await ArchiveAsync("list", "second")).Contains("'accounts'"));
        await _node.StopAsync();
        Directory.Delete(Path.Combine(_node.Folder, "n1"), recursive: true);

        await ArchiveAsync("verify", "second");
        await UnpackAsync(Origin.Archive);
        await StartAsync();

        await using var restored = new ActorClusterClient(OptionsOf(_node, "default"));
        Assert.Equal("yes", $"{(await restored.Keys.GetAsync("upgraded"))?.Value}");
        await CompareAsync([.. _answers.Where(answer => answer[0] == "tenant")]);
    }

    [Fact]
    public async Task Commands_need_no_history_once_production_is_named()
    {
        string[] verify = ["archive", "verify", PathOf("archive"), "--key-file", PathOf("archive.key")];
        var refused = await CommandLine.RunAsync(["archive", "restore", .. verify[2..], "--data", PathOf("d")]);
        Assert.Contains("several clusters", refused.Error);

        await ArchiveAsync("set-production", "second");

        Assert.Equal(await ArchiveAsync("verify", "second"), await RunAsync(verify));
        Assert.Contains("(superseded)", await ArchiveAsync("list", "first"));
    }

    [Fact]
    public async Task An_empty_node_restores_itself_once_production_is_named()
    {
        var settings = $"""
            actorcluster.archive.location = {HoconWriter.Quote(PathOf("archive"))}
            actorcluster.archive.key-file = {HoconWriter.Quote(PathOf("archive.key"))}
            actorcluster.archive.restore-when-empty = on
            actorcluster.archive.handover-timeout = 1s
            """;
        Assert.Contains("several clusters", (await Assert.ThrowsAsync<IOException>(() => StartAsync(settings))).Message);
        await ArchiveAsync("set-production", "second");

        await StartAsync(settings);

        await CompareAsync([.. _answers.Where(answer => answer[0] == "tenant")]);
        await Eventually.HoldsAsync("it is production", async () => (await ArchiveAsync("list", "second")).Contains("(superseded)"));
    }

    private static async Task<string> RunAsync(params string[] arguments)
    {
        var result = await CommandLine.RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    private string PathOf(string name) => Path.Combine(_recorded, name);

    /// <summary>The cluster "second" was restored from the history of "first".</summary>
    private Task<string> ArchiveAsync(string verb, string cluster, params string[] options)
    {
        var history = File.ReadAllText(PathOf($"{cluster}.id")).Trim();
        return RunAsync(["archive", verb, PathOf("archive"), "--key-file", PathOf("archive.key"), "--history", history, .. options]);
    }

    private async Task UnpackAsync(Origin origin)
    {
        if (origin == Origin.Folder)
        {
            Directory.Move(PathOf("n1"), Path.Combine(_node.Folder, "n1"));
            return;
        }

        await (origin == Origin.Backup
            ? RunAsync("snapshot", "restore", "--resume", PathOf("application.backup"), "--data", _node.Folder)
            : ArchiveAsync("restore", "second", "--data", _node.Folder, "--resume"));
    }

    private async Task StartAsync(string settings = "")
    {
        await _node.StartAsync($"actorcluster.workflows.worker-timeout = 3s\n{settings}", _time);
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
    }

    private async Task CompareAsync(string[][] answers)
    {
        Assert.NotEmpty(answers);
        await Task.WhenAll(answers.GroupBy(answer => answer[0]).Select(all => EarlierPlatformTests.CompareAsync(_node, all.Key, all)));
    }

    /// <summary>Each account got 1, 10 and 100. Of the account "log", the tables lack the 10, and the 100 waits in the outbox.</summary>
    private async Task DepositAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("recorded");
        builder.Services.AddSingleton<TimeProvider>(_time).AddActorClusterClient(OptionsOf(_node, "default"));
        RecordedDb.AddTo(builder.Services, PathOf("application.db"));
        using var host = builder.Build();
        var db = host.Services.GetRequiredService<RecordedDb>();
        var topics = host.Services.GetRequiredService<IActorCluster>().Topics;
        var outbox = host.Services.GetRequiredService<Outbox<RecordedDb>>();
        var tables = host.Services.GetRequiredService<DbProjections<RecordedDb>>();
        Assert.Equal(["log: 1 = 1", "snapshot: 1+10+100 = 111"], Accounts());

        // The inbox must recognize the events that it has handled on 0.8.0.
        await topics.SeekAsync("accounts", "clerk", TopicStart.First);
        await host.StartAsync();
        outbox.Publish(db, "log", new RecordedDb.Deposited(1000));
        await db.SaveChangesAsync();
        await outbox.FlushAsync();
        await tables.WaitAsync<RecordedDb.Account>();
        await tables.WaitAsync<RecordedDb.Statement>();
        int[] amounts = [1, 10, 100, 1, 10, 100, 1000];
        await Eventually.HoldsAsync(
            "the consumer has all events", async () => (await topics.GetGroupAsync("accounts", "clerk"))?.Position == amounts.Length);

        Assert.Equal(["log: 1+10+100+1000 = 1111", "snapshot: 1+10+100 = 111"], Accounts());
        Assert.Equal(amounts, await db.Lines.OrderBy(line => line.Id).Select(line => line.Amount).ToArrayAsync());
        Assert.Equal(amounts.Order(), (await db.Receipts.Select(receipt => receipt.Amount).ToArrayAsync()).Order());
        Assert.Equal(["unknown-snapshot", "unknown-log"], (await outbox.ListParkedAsync()).Select(message => message.Target));
        await host.StopAsync();

        IEnumerable<string> Accounts() =>
            db.Accounts.AsNoTracking().ToList().Select(each => $"{each.Id}: {string.Join('+', each.Deposits)} = {each.Balance}").Order();
    }
}

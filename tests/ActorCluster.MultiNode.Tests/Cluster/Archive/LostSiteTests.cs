using System.Diagnostics;
using System.Security.Cryptography;
using ActorCluster.Server.Nodes;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>
/// The wallet archives to a real server, loses two leaders under load, and then all disks. Its books must come back from a
/// restore, and from a promoted standby. The seconds that were lost depend on the machine, so they are printed.
/// </summary>
[Long]
[Collection(nameof(RunsAlone))]
public sealed class LostSiteTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-site-");
    private readonly List<WalletSite> _sites = [];
    private string _location = "";

    private string[] Archive => [_location, "--key-file", PathOf("key")];

    public Task InitializeAsync() => File.WriteAllTextAsync(PathOf("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

    public async Task DisposeAsync()
    {
        foreach (var site in _sites)
        {
            await site.DisposeAsync();
            output.WriteLine(site.Log);
        }

        _folder.Delete(recursive: true);
    }

    [FactNeeding(ObjectServer.SeaweedFs)]
    public Task The_books_come_back_from_S3() => RunAsync(ObjectServer.SeaweedFs);

    [FactNeeding(ObjectServer.Azurite)]
    public Task The_books_come_back_from_Azure() => RunAsync(ObjectServer.Azurite);

    private async Task RunAsync(string program)
    {
        await using var server = await ObjectServer.StartAsync(program);
        _location = server.LocationOf($"{ObjectServer.Bucket}/wallet");
        var primary = await StartSiteAsync("primary", nodes: 3);
        await using var load = await WalletLoad.StartAsync(primary);
        await ArchiveEnd.WaitForAsync(primary.Cluster, Archive);
        await using var standby = new ChildProgram(OwnProcess.Command(["archive", "standby", .. Archive, "--folder", PathOf("standby")]));
        await standby.WhenPrintedAsync("default");

        await load.WaitForMoreAsync(40);
        await primary.StartAsync(await primary.KillLeaderAsync());
        await load.WaitForMoreAsync(40);
        await primary.KillLeaderAsync();

        // A payout takes milliseconds. With a pause, some are certain to be open when the site is lost.
        await primary.Cluster.Spaces.PauseClusterAsync();
        await load.WaitForMoreAsync(40);
        await Eventually.HoldsAsync("payouts are open", async () => await primary.CountWorkflowsAsync("pending") > 1);
        var archivedAt = Stopwatch.GetTimestamp();
        await ArchiveEnd.WaitForAsync(primary.Cluster, Archive);
        await load.WaitForMoreAsync(Random.Shared.Next(10, 90));
        var loss = new SiteLoss(load.Acknowledged, archivedAt, Stopwatch.GetTimestamp());
        await primary.DestroyAsync();
        await load.DisposeAsync();

        await RunToolAsync("verify");
        await RunToolAsync("restore", "--data", PathOf("restored"));
        await RunToolAsync("promote", "--folder", PathOf("standby"), "--data", PathOf("promoted"), "--yes");
        Assert.Equal(0, await standby.WhenEndedAsync());
        await Task.WhenAll(CheckAsync("restored", loss), CheckAsync("promoted", loss));
    }

    private async Task CheckAsync(string name, SiteLoss loss)
    {
        var site = await StartSiteAsync(name, nodes: 1);
        var open = await site.CountWorkflowsAsync("pending");
        Assert.NotEqual(0, open);
        await site.Cluster.Spaces.ResumeClusterAsync();

        var debits = await site.Cluster.Topics.ReadAsync("accounts").Where(each => each.Type != "Credited")
            .Select(each => each.DataAs<Debit>()! with { Owner = each.Key }).ToListAsync();
        Assert.Distinct(debits.Select(debit => debit.Amount));
        await CheckBooksAsync(site, debits);

        var lost = loss.Acknowledged.ExceptBy(debits.Select(debit => debit.Amount), each => each.Key).Select(each => each.Value).ToList();
        Assert.DoesNotContain(lost, acknowledgedAt => acknowledgedAt < loss.ArchivedAt);
        var seconds = Stopwatch.GetElapsedTime(lost.Append(loss.At).Min(), loss.At).TotalSeconds;
        output.WriteLine($"{name}: lost {seconds:F1} s, {lost.Count} of {loss.Acknowledged.Count} requests; finished {open} open payouts");
    }

    private static async Task CheckBooksAsync(WalletSite site, List<Debit> debits)
    {
        await Eventually.HoldsAsync("each payout has ended once, and each transfer has arrived", async () =>
            await site.CountWorkflowsAsync("completed") == debits.Count(debit => debit.Iban == WalletLoad.PaidIban)
            && await site.CountWorkflowsAsync("failed") == debits.Count(debit => debit.Iban == WalletLoad.DeclinedIban)
            && (await site.Cluster.Topics.GetGroupAsync("accounts", "books"))!.Lag == 0);
        foreach (var owner in WalletLoad.Owners)
        {
            var spent = debits.Where(debit => debit.Owner == owner && debit.Iban != WalletLoad.DeclinedIban).Sum(debit => debit.Amount);
            var received = debits.Where(debit => debit.To == owner).Sum(debit => debit.Amount);
            Assert.Equal(WalletLoad.TopUp - spent + received, await site.BalanceOfAsync(owner));
        }
    }

    private async Task<WalletSite> StartSiteAsync(string name, int nodes)
    {
        var site = new WalletSite(PathOf(name), nodes, _location, PathOf("key"));
        _sites.Add(site);
        await site.StartAsync();
        return site;
    }

    private Task RunToolAsync(string verb, params string[] options) =>
        MemberCommands.ToolAsync(0, ["archive", verb, .. Archive, .. options]);

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>A transfer or a payout.</summary>
    private sealed record Debit(int Amount, string? Owner = null, string? To = null, string? Iban = null);

    /// <summary>Timestamps: of each acknowledgement, of a moment that the archive has listed as restorable, and of the loss.</summary>
    private sealed record SiteLoss(IReadOnlyDictionary<int, long> Acknowledged, long ArchivedAt, long At);
}

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using ActorCluster.Tests.Docs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Tests.Examples;

/// <summary>The template's process loses its disk under load. An order's total is its number, so the bank can tell orders apart.</summary>
public sealed partial class EphemeralDiskTests(ITestOutputHelper output) : IDisposable
{
    private const int Losses = 5;
    private const int Callers = 4;
    private const int ChargesBeforeLoss = 40;

    private const string RemoteBank = """
        public class Bank(IConfiguration settings)
        {
            private readonly HttpClient _http = new() { BaseAddress = new(settings["Bank"]!) };

            public async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
            {
                using var response = await _http.PostAsync($"charges/{Uri.EscapeDataString(idempotencyKey)}/{total}", null, stop);
                return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<bool>(stop);
            }

            public Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop) =>
                throw new NotSupportedException("this test cancels no order");
        }
        """;

    private readonly ConcurrentQueue<(string Key, int Total)> _charges = [];
    private readonly HttpClient _http = new();
    private int _orders;

    public void Dispose() => _http.Dispose();

    [Fact]
    [Long]
    public async Task The_template_comes_back_from_five_lost_disks_and_charges_each_order_under_one_key()
    {
        await using var bank = await StartBankAsync();
        await using var program = new ShownProgram(Sources());
        var archive = Directory.CreateDirectory(Path.Combine(program.Folder, "archive"));
        var archived = 0;
        for (var start = 0; ; start++)
        {
            var disk = Directory.CreateDirectory(Path.Combine(program.Folder, "disk"));
            var (process, url) = await StartServiceAsync(program, start, bank.Urls.Single());
            await Eventually.HoldsAsync($"the first {archived} orders are restored", async () =>
                (await ListAsync(url)).Count(row => row.Total <= archived) == archived);

            await PlaceAllAgainAsync(url);
            if (start == Losses)
            {
                await AssertRowsAsync(url);
                break;
            }

            archived = _orders;
            await LoadAndKillAsync(url, process, archive);
            disk.Delete(recursive: true);
        }

        var keysByOrder = _charges.ToLookup(charge => charge.Total, charge => charge.Key);
        output.WriteLine($"{_orders} orders, {_charges.Count} calls of the bank");
        Assert.Equal(Enumerable.Range(1, _orders), keysByOrder.Select(keys => keys.Key).Order());
        Assert.All(keysByOrder, keys => Assert.Single(keys.Distinct()));
        Assert.True(_charges.Count > _orders, "no restore has repeated a payment, so the test has shown nothing");
    }

    private static bool IsAccepted(int total) => total % 10 != 0;

    private static IEnumerable<string> Sources()
    {
        var sources = ServiceTemplate.SourcesOf("Service");
        sources["Bank.cs"] = RemoteBank;
        sources["Program.cs"] = sources["Program.cs"].Replace(
            "return await app.RunOrCheckAsync(args);",
            """await app.StartAsync(); Console.WriteLine($"serves {app.Urls.Single()}"); await app.WaitForShutdownAsync();""");
        return sources.Values;
    }

    private static async Task<(Process Process, string Url)> StartServiceAsync(ShownProgram program, int start, string bank)
    {
        var process = program.Start(
        [
            .. ShownProgram.OneNodeOnFreePorts, "--urls=http://127.0.0.1:0", $"--Bank={bank}",
            $"--ActorCluster:DataDirectory={Path.Combine(program.Folder, "disk")}",
            $"--ActorCluster:Archive:Location={Path.Combine(program.Folder, "archive")}",
            "--ActorCluster:Archive:RestoreWhenEmpty=true", "--ActorCluster:Archive:HandoverTimeout=1s",
        ]);
        await Eventually.HoldsAsync("the service serves", () =>
        {
            Assert.False(process.HasExited, program.Output);
            return Serves().Count(program.Output) > start;
        });
        return (process, Serves().Matches(program.Output)[start].Groups[1].Value);
    }

    [GeneratedRegex(@"^serves (http\S+)", RegexOptions.Multiline)]
    private static partial Regex Serves();

    /// <summary>The newest objects of a kind count, because each restore begins another history.</summary>
    private static int CountSince(DirectoryInfo archive, string kind, DateTime time) => archive
        .EnumerateFiles("*", SearchOption.AllDirectories).Count(file => file.Directory!.Name == kind && file.LastWriteTimeUtc > time);

    private async Task<WebApplication> StartBankAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var bank = builder.Build();
        bank.MapPost("/charges/{key}/{total}", (string key, int total) =>
        {
            _charges.Enqueue((key, total));
            return IsAccepted(total);
        });
        await bank.StartAsync();
        return bank;
    }

    /// <summary>Kills the process once the archive has all earlier orders, and the bank has some that are newer than the archive.</summary>
    private async Task LoadAndKillAsync(string url, Process process, DirectoryInfo archive)
    {
        var began = DateTime.UtcNow;
        using var kill = new CancellationTokenSource();
        var callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync()));

        // An upload that was in flight at the beginning can lack the last orders.
        await Eventually.HoldsAsync("the archive has a base", () => CountSince(archive, "bases", process.StartTime.ToUniversalTime()) > 0);
        await Eventually.HoldsAsync("it has the earlier orders", () => callers.IsCompleted || CountSince(archive, "log", began) > 1);
        var enough = _charges.Count + ChargesBeforeLoss;
        await Eventually.HoldsAsync("the bank has new charges", () => callers.IsCompleted || _charges.Count >= enough);
        await kill.CancelAsync();
        process.Kill();
        await process.WaitForExitAsync();
        await callers;

        async Task CallAsync()
        {
            try
            {
                while (true)
                {
                    await PlaceAsync(url, Interlocked.Increment(ref _orders));
                }
            }
            catch (HttpRequestException) when (kill.IsCancellationRequested)
            {
                return; // The next start gets this request again.
            }
        }
    }

    /// <summary>Callers cannot know which of their orders the restore has lost.</summary>
    private Task PlaceAllAgainAsync(string url) => Parallel.ForAsync(
        1, _orders + 1, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (number, _) => await PlaceAsync(url, number));

    private async Task PlaceAsync(string url, int number)
    {
        using var response = await _http.PostAsJsonAsync($"{url}/orders/{number}", new { item = $"item {number}", total = number });
        response.EnsureSuccessStatusCode();
    }

    private async Task<List<Row>> ListAsync(string url)
    {
        List<Row> all = [];
        while (await _http.GetFromJsonAsync<List<Row>>($"{url}/orders?after={all.LastOrDefault()?.Id}") is [_, ..] page)
        {
            all.AddRange(page);
        }

        return all;
    }

    private async Task AssertRowsAsync(string url)
    {
        var rows = await Eventually.GetAsync("each order has a final row", FinalRowsAsync, everyMs: 500, TimeSpan.FromMinutes(3));
        var expected = Enumerable.Range(1, _orders)
            .Select(number => new Row($"{number}", $"item {number}", number, IsAccepted(number) ? "paid" : "declined"));
        Assert.Equal(expected, rows.OrderBy(row => row.Total));

        // A table that was ahead of the log shows its earlier rows while it repairs them.
        async Task<List<Row>?> FinalRowsAsync() =>
            await ListAsync(url) is var all && all.Count(row => row.Status != "placed") >= _orders ? all : null;
    }

    private sealed record Row(string Id, string Item, int Total, string Status);
}

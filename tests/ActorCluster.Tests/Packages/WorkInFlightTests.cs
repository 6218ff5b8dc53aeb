using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Formats;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>Programs are killed on the last release's packages, get today's packages, and finish.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class WorkInFlightTests(PackedClone packed) : IDisposable
{
    /// <summary>
    /// Replaces the template's stand-in for another company, because that forgets its charges with the process. While the bank is down, a
    /// call hangs or fails. So some payments are in an activity, and the others wait for a retry.
    /// </summary>
    private const string Bank = """
        public class Bank
        {
            public async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
            {
                var isDown = File.Exists("bank/down");
                File.WriteAllText($"bank/{(isDown ? "missed" : "charged")}.{idempotencyKey}.{Guid.NewGuid():N}", "");
                if (isDown && idempotencyKey.StartsWith("hanging"))
                {
                    await Task.Delay(Timeout.Infinite, stop);
                }

                return isDown ? throw new IOException("the bank is down") : true;
            }

            public Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop) => throw new NotSupportedException();
        }
        """;

    private static readonly string[] InFlight = ["failing-1", "failing-2", "hanging-1", "hanging-2"];

    /// <summary>The application, and the client, HTTP and remoting addresses of its node.</summary>
    private readonly string[] _addresses = [.. LocalCluster.FreePorts(4).Select(port => $"127.0.0.1:{port}")];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private string _folder = "";

    private string BankFolder => Path.Combine(_folder, "bank");

    public void Dispose() => _http.Dispose();

    [FactNeeding("git")]
    public async Task The_template_pays_each_order_once()
    {
        var release = await LastRelease.ExtractAsync(packed);
        _folder = Path.Combine(release.TakeTemplate(), "Service");
        await File.WriteAllTextAsync(Path.Combine(_folder, "Bank.cs"), Bank);
        Directory.CreateDirectory(BankFolder);
        using var cluster = new ActorClusterClient(_addresses[1]);
        await using (var released = await BuildAndStartAsync(await release.PackReleasedAsync()))
        {
            await PlaceAsync("earlier");
            await WhenPaidAsync(["earlier"]);
            await File.WriteAllTextAsync(Path.Combine(BankFolder, "down"), "");
            await Task.WhenAll(InFlight.Select(PlaceAsync));
            await Eventually.HoldsAsync("each payment has called the bank", () => InFlight.All(order => CountCalls("missed", order) > 0));
            await Eventually.HoldsAsync("a failed call is repeated", () => CountCalls("missed", "failing-1") > 1);
            Assert.Equal(LastRelease.Format, await FormatOfAsync(cluster));
            await released.KillAsync();
        }

        File.Delete(Path.Combine(BankFolder, "down"));
        await using var updated = await BuildAndStartAsync(release.TodaysPackages);

        await PlaceAsync("later");

        string[] orders = ["earlier", .. InFlight, "later"];
        await WhenPaidAsync(orders);
        await Eventually.HoldsAsync("the service works", async () =>
            (await ListServicesAsync(cluster)).Any(each => each is { Name: "orders", State: "working" }));
        Assert.Equal(LogFormat.Known, await FormatOfAsync(cluster));
        await Assert.AllAsync(orders, async order =>
        {
            var events = await cluster.Streams.ReadAsync("orders", order).Select(each => each.Type).ToListAsync();
            Assert.Equal(["OrderPlaced", "OrderPaid"], events);
            Assert.Equal(1, CountCalls("charged", order));
        });
    }

    /// <summary>The nodes are updated first, so today's serve the released worker too, at their newest format.</summary>
    [FactNeeding("git")]
    public async Task The_books_of_the_subscription_example_add_up()
    {
        var release = await LastRelease.ExtractAsync(packed);
        var program = await release.BuildExampleAsync("Billing", await release.PackReleasedAsync());
        var nodes = await PackageReadme.StartClusterAsync(packed);
        await using var up = nodes.Up;
        using var cluster = new ActorClusterClient(nodes.Client);
        var endpoints = $"--Endpoints={nodes.Client}";
        await PackedClone.RunAsync(release.Root, "dotnet", program, "subscribe", "8", endpoints);
        await using (var released = await StartWorkerAsync())
        {
            await WhenEachHasMoreInvoicesAsync();
            Assert.Equal(LogFormat.Known, await FormatOfAsync(cluster));
            await released.KillAsync();
        }

        await release.BuildExampleAsync("Billing");
        await using var updated = await StartWorkerAsync();

        await WhenEachHasMoreInvoicesAsync();
        Assert.Contains("The books add up", await PackedClone.RunAsync(release.Root, "dotnet", program, "audit", "8", endpoints));

        Task<BackgroundProgram> StartWorkerAsync() => BackgroundProgram.StartAsync(
            "Application started", release.Root, "dotnet", program, "work", endpoints, "--Logging:LogLevel:Microsoft.Hosting=Information");

        // The cards of customers 3 and 7 are declined in the sixth month, and their workflows then wait for an approval.
        async Task WhenEachHasMoreInvoicesAsync()
        {
            var from = TopicStart.Offset(((await cluster.Topics.GetAsync("billing-invoices"))?.LastOffset ?? 0) + 1);
            await Eventually.HoldsAsync("six customers have two more invoices", async () =>
                await cluster.Topics.GetAsync("billing-invoices") is not null
                && await cluster.Topics.ReadAsync("billing-invoices", from, type: "Issued").CountBy(each => each.Key.Split('/')[0])
                    .CountAsync(customer => customer.Value >= 2) >= 6);
        }
    }

    private static async Task<IReadOnlyList<ServiceReply>> ListServicesAsync(ActorClusterClient cluster) =>
        (await cluster.Calls.GetAsync(ServiceList.Path, CancellationToken.None)).Read<ServiceList>().Services;

    private static async Task<int> FormatOfAsync(ActorClusterClient cluster) =>
        (await cluster.Calls.GetAsync(FormatStatus.Path, CancellationToken.None)).Read<FormatStatus>().Format;

    private int CountCalls(string outcome, string order) => Directory.GetFiles(BankFolder, $"{outcome}.{order}.*").Length;

    private async Task<BackgroundProgram> BuildAndStartAsync(string[] packages)
    {
        await PackedClone.CompileAsync(_folder, ["build", "--nologo", "-v", "quiet", .. packages]);
        var data = Directory.CreateDirectory(Path.Combine(_folder, "node-data")).FullName;
        return await BackgroundProgram.StartAsync(
            "Application started", _folder, "dotnet", "bin/Debug/net11.0/Service.dll", "--urls", $"http://{_addresses[0]}",
            $"--ActorCluster:Members:n1:Client={_addresses[1]}", $"--ActorCluster:Members:n1:Http={_addresses[2]}",
            $"--ActorCluster:Members:n1:Remoting={_addresses[3]}", $"--ActorCluster:DataDirectory={data}");
    }

    private async Task PlaceAsync(string order)
    {
        using var response = await _http.PostAsJsonAsync($"http://{_addresses[0]}/orders/{order}", new { item = "tea", total = 5 });
        response.EnsureSuccessStatusCode();
    }

    private Task WhenPaidAsync(string[] orders) => Eventually.HoldsAsync($"{string.Join(", ", orders)} are paid", async () =>
    {
        var rows = await _http.GetFromJsonAsync<OrderRow[]>($"http://{_addresses[0]}/orders");
        return rows!.Where(row => row.Status == "paid").Select(row => row.Id).SequenceEqual(orders);
    });

    private sealed record OrderRow(string Id, string Status);
}

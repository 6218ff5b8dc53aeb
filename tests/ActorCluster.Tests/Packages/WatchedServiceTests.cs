using System.Net;
using System.Net.Http.Json;
using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>Under <c>dotnet watch</c>, the tables of a service from the template follow each edit without another step.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class WatchedServiceTests(PackedClone packed)
{
    private const string SalesRegistration = """
        services.AddDbProjection<OrderDb, Sales>("sales", options => options.SkipOtherTypes = true);
        """;

    private const string SalesSource = """
        using ActorCluster.Client;
        using ActorCluster.EntityFrameworkCore;
        using Microsoft.EntityFrameworkCore;

        public class Sale
        {
            public int Id { get; set; }
            public long Revenue { get; set; }
        }

        public class Sales : IDbProjection<OrderDb, OrderPlaced>
        {
            public static async Task<string> ReadAsync(OrderDb db, DbProjections<OrderDb> tables)
            {
                await tables.WaitAllAsync();
                return $"revenue {await db.Set<Sale>().SumAsync(sale => sale.Revenue)}";
            }

            public async Task ApplyAsync(OrderDb db, TopicEvent<OrderPlaced> placed, CancellationToken stop) =>
                await db.AddAsync(new Sale { Revenue = 1 }, stop);

            public Task ResetAsync(OrderDb db, CancellationToken stop) => db.Set<Sale>().ExecuteDeleteAsync(stop);
        }
        """;

    /// <summary>A restart includes a build, beside those of other tests.</summary>
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(4);

    [FactNeeding("git", "unix")]
    public async Task The_next_query_has_a_new_property_and_a_new_table_and_a_fixed_projection()
    {
        await packed.PackOnceAsync();
        var solution = await PackageReadme.CreateServiceAsync(packed, "watched");
        var url = $"http://127.0.0.1:{LocalCluster.FreePorts(1).Single()}";
        string[] watch = ["watch", "--project", "Service", "--", "--urls", url, .. ShownProgram.OneNodeOnFreePorts];
        await using var service = await BackgroundProgram.StartAsync("Application started", solution, "dotnet", watch);
        try
        {
            await EditAndQueryAsync(solution, url);
        }
        finally
        {
            // The dotnet command does not pass SIGTERM on to the watcher.
            await service.KillAsync();
        }
    }

    private static async Task EditAndQueryAsync(string solution, string url)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(url) };
        using var placed = await http.PostAsJsonAsync("/orders/1", new { item = "tea", total = 5 });
        placed.EnsureSuccessStatusCode();
        var before = await ReadChangedAsync(http, "/orders", isChanged: list => list.Contains("\"paid\""));

        Edit("Order.cs", "\"placed\");", "\"placed\") { Tax = placed.Total * 2 }; public uint Tax { get; init; }");
        Assert.Contains("\"tax\":10", await ReadChangedAsync(http, "/orders", isChanged: list => list != before));

        File.WriteAllText(PathOf("Sales.cs"), SalesSource);
        Edit("OrderDb.cs", "model.AddActorClusterTables();", "model.AddActorClusterTables(); model.Entity<Sale>();");
        Edit("Registration.cs", "services.AddScoped", $"{SalesRegistration} services.AddScoped");
        Edit("Program.cs", "app.MapHealthChecks", "app.MapGet(\"/sales\", Sales.ReadAsync); app.MapHealthChecks");
        Assert.Equal("revenue 1", await ReadChangedAsync(http, "/sales", isChanged: _ => true));

        Edit("Sales.cs", "Revenue = 1", "Revenue = placed.Data.Total");
        Assert.Equal("revenue 5", await ReadChangedAsync(http, "/sales", isChanged: answer => answer != "revenue 1"));

        string PathOf(string file) => Path.Combine(solution, "Service", file);

        void Edit(string file, string from, string to)
        {
            var source = File.ReadAllText(PathOf(file));
            Assert.Contains(from, source);
            File.WriteAllText(PathOf(file), source.Replace(from, to));
        }
    }

    /// <returns>The first answer that comes from the edited code.</returns>
    private static Task<string> ReadChangedAsync(HttpClient http, string path, Func<string, bool> isChanged) =>
        Eventually.GetAsync($"{path} has changed", async () =>
        {
            try
            {
                var answer = await http.GetStringAsync(path);
                return isChanged(answer) ? answer : null;
            }
            catch (HttpRequestException failure)
                when (failure.StatusCode is null or HttpStatusCode.ServiceUnavailable or HttpStatusCode.NotFound)
            {
                // The service is down or stops, or the old one lacks the path.
                return null;
            }
        }, everyMs: 500, RestartTimeout);
}

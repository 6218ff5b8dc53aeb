using System.Diagnostics;
using System.IO.Compression;
using System.Net.Http.Json;
using System.Xml.Linq;
using ActorCluster.Tests.Docs;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Packages;

/// <summary>A service carries only what it uses, and works as a new user first runs it.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class PublishedServiceTests(PackedClone packed)
{
    private const long MaxBytes = 90_000_000;
    private const int MaxLogEntries = 15;

    [FactNeeding("git", "linux")]
    public async Task The_published_template_is_small_and_starts_with_a_short_log()
    {
        await packed.PackOnceAsync();
        var solution = await PackageReadme.CreateServiceAsync(packed, "published");
        var folder = Path.Combine(solution, "out");

        await PackedClone.CompileAsync(solution, "publish", "Service", "--use-current-runtime", "-o", folder, "-v", "quiet");

        var files = new DirectoryInfo(folder).GetFiles("*", SearchOption.AllDirectories);
        Assert.InRange(files.Sum(file => file.Length), 1, MaxBytes);
        Assert.Single(files, file => file.Name.Contains("rocksdb", StringComparison.Ordinal));
        Assert.DoesNotContain(files, file => file.Name is "Akka.Persistence.Sql.dll" or "LanguageExt.Core.dll");
        await AssertSqlJournalIsRefusedAsync(folder);

        var log = await TakeFirstOrderAsync(folder);
        var entries = log.Split('\n').Where(line => line is [not ' ', ..]).ToList();
        var isQuiet = entries.Count <= MaxLogEntries && entries.TrueForAll(line => line.StartsWith("info: ", StringComparison.Ordinal));
        Assert.True(isQuiet, log);
    }

    [FactNeeding("git")]
    public async Task A_file_based_program_runs_and_fails_its_start_if_it_turns_off_reflection()
    {
        await packed.PackOnceAsync();
        var folder = packed.CreateProjectFolder("file-based");
        await File.WriteAllTextAsync(Path.Combine(folder, "app.cs"), $$"""
            #:sdk Microsoft.NET.Sdk.Web
            #:package ActorCluster@{{packed.Version}}
            using System.Runtime.CompilerServices;
            using ActorCluster.Client;
            using ActorCluster.Hosting;

            if (args.Contains("--reflection=off"))
            {
                AppContext.SetSwitch("System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault", false);
            }

            var builder = Host.CreateApplicationBuilder(args);
            builder.Services.AddActorCluster();
            using var host = builder.Build();
            await host.StartAsync();
            await host.Services.GetRequiredService<IActorCluster>().Topics.PublishAsync("ann", new Opened(100));
            Console.WriteLine($"published; dynamic code: {RuntimeFeature.IsDynamicCodeSupported}");
            await host.StopAsync();

            [Topic("accounts")]
            record Opened(int Deposit);
            """);
        string[] run = ["run", "app.cs", "--", .. ShownProgram.OneNodeOnFreePorts];

        Assert.Contains("published; dynamic code: True", await PackedClone.RunAsync(folder, "dotnet", run));
        var refusal = await Assert.ThrowsAsync<TrueException>(() => PackedClone.RunAsync(folder, "dotnet", [.. run, "--reflection=off"]));
        Assert.Contains("#:property JsonSerializerIsReflectionEnabledByDefault=true", refusal.Message);
    }

    [FactNeeding("git")]
    public async Task Our_packages_accept_no_Akka_from_1_6_on()
    {
        await packed.PackOnceAsync();

        var akka = Directory.GetFiles(packed.Packages, $"*.{packed.Version}.nupkg").SelectMany(DependenciesOf)
            .Where(each => each.Attribute("id")!.Value.StartsWith("Akka", StringComparison.Ordinal)).ToList();

        Assert.Contains(akka, each => each.Attribute("id")!.Value == "Akka.Remote");
        Assert.All(akka, each => Assert.EndsWith(", 1.6.0)", each.Attribute("version")!.Value));
    }

    private static List<XElement> DependenciesOf(string package)
    {
        using var files = ZipFile.OpenRead(package);
        using var manifest = files.Entries.Single(entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return [.. XDocument.Load(manifest).Descendants().Where(element => element.Name.LocalName == "dependency")];
    }

    private static async Task AssertSqlJournalIsRefusedAsync(string folder)
    {
        string[] arguments = ["Service.dll", "--ActorCluster:Journal:Provider=SQLite.MS", .. ShownProgram.OneNodeOnFreePorts];

        var refusal = await Assert.ThrowsAsync<TrueException>(() => PackedClone.RunAsync(folder, "dotnet", arguments));

        Assert.Contains("""<PackageReference Include="ActorCluster.SqlJournal" Version=""", refusal.Message);
        Assert.False(Directory.Exists(Path.Combine(folder, "node-data", "n1")));
    }

    /// <summary>Probes the service from its first moment, as a platform does.</summary>
    /// <returns>Its log until an order is paid.</returns>
    private static async Task<string> TakeFirstOrderAsync(string folder)
    {
        var url = $"http://127.0.0.1:{LocalCluster.FreePorts(1).Single()}";
        using var service = PackedClone.Start(folder, "dotnet", ["Service.dll", "--urls", url, .. ShownProgram.OneNodeOnFreePorts]);
        var log = service.StandardOutput.ReadToEndAsync();
        var errors = service.StandardError.ReadToEndAsync();
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(url) };
            await Eventually.HoldsAsync("the service is healthy", () => IsHealthyAsync(http, service));
            using var response = await http.PostAsJsonAsync("/orders/1", new { item = "tea", total = 5 });
            response.EnsureSuccessStatusCode();
            await Eventually.HoldsAsync("the order is paid", async () => (await http.GetStringAsync("/orders")).Contains("\"paid\""));
        }
        finally
        {
            service.Kill();
            await service.WaitForExitAsync();
        }

        return await log + await errors;
    }

    private static async Task<bool> IsHealthyAsync(HttpClient http, Process service)
    {
        try
        {
            using var response = await http.GetAsync("/health");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException) when (!service.HasExited)
        {
            // It does not listen yet.
            return false;
        }
    }
}

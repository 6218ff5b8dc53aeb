using System.Net.Http.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The README of a packable project. Its example runs in a new project with only the packages that it names.</summary>
internal sealed partial record PackageReadme(string Package, ManualPage Page)
{
    public const string Tool = "ActorCluster.Tool";
    public const string Templates = "ActorCluster.Templates";

    private const string WebSdk = "Microsoft.NET.Sdk.Web";

    public static IReadOnlyList<PackageReadme> All { get; } =
    [
        .. from folder in Directory.GetDirectories(Path.Combine(Repository.Root, "src")).Order()
           from file in Directory.GetFiles(folder, "*.csproj")
           let project = XDocument.Load(file)
           where project.Descendants("IsPackable").Any(flag => flag.Value == "true")
           let name = Path.GetFileName(folder)
           select new PackageReadme(project.Descendants("PackageId").SingleOrDefault()?.Value ?? name, new($"src/{name}/README.md")),
    ];

    public async Task RunAsync(PackedClone packed)
    {
        await packed.PackOnceAsync();
        await (Package switch
        {
            Tool => RunCommandsAsync(packed),
            Templates => RunTemplateAsync(packed),
            "ActorCluster.Aspire" => packed.UseAspireAsync(() => RunAppHostsAsync(packed)),

            // Applications get this package only as a dependency, so its README has no example.
            "ActorCluster.Core" => RunProgramAsync(packed, """Console.WriteLine(new ActorCluster.Core.NodeId("n1"));"""),
            "ActorCluster.Abstractions" =>
                RunProgramAsync(packed, """Console.WriteLine(new ActorCluster.Client.TopicAttribute("orders").Name);"""),
            "ActorCluster.S3" => RunStoreAsync(packed, "s3://bucket?mistyped=1", "Its options are"),
            "ActorCluster.AzureBlobs" => RunStoreAsync(packed, "azure://container?mistyped=1", "without a port or options"),
            "ActorCluster.SqlJournal" => RunProgramAsync(packed, "Console.WriteLine(typeof(Akka.Persistence.Sql.SqlPersistence));"),
            _ => RunFragmentsAsync(packed),
        });
    }

    /// <summary>Runs <c>actorcluster up</c> on free ports. Commands in its folder find the node through <c>data/nodes.json</c>.</summary>
    public static async Task<(BackgroundProgram Up, string Folder, string Client)> StartClusterAsync(PackedClone packed)
    {
        var tool = await packed.InstallToolOnceAsync();
        var (folder, at) = (Directory.CreateDirectory(Path.Combine(packed.Folder, Path.GetRandomFileName())).FullName, FreeAddresses(3));
        await File.WriteAllTextAsync(
            Path.Combine(folder, "free.conf"),
            $$"""actorcluster.members.n1 { client = "{{at[0]}}", http = "{{at[1]}}", remoting = "{{at[2]}}" }""");
        return (await BackgroundProgram.StartAsync("The cluster serves", folder, tool, "up", "--config", "free.conf"), folder, at[0]);
    }

    /// <summary>Runs the tests of a solution that was made from the template, and takes an order to "paid".</summary>
    public static async Task RunServiceAsync(string folder, params string[] buildOptions)
    {
        await PackedClone.CompileAsync(folder, ["test", "--logger", "trx;LogFileName=result.trx", .. buildOptions]);
        var results = await File.ReadAllTextAsync(Path.Combine(folder, "Tests/TestResults/result.trx"));
        Assert.Matches(""" total="([1-9]\d*)" executed="\1" passed="\1" """, results);

        var url = $"http://{FreeAddresses(1)[0]}";
        await using var service = await BackgroundProgram.StartAsync(
            "Application started", Path.Combine(folder, "Service"), "dotnet",
            ["bin/Debug/net11.0/Service.dll", "--urls", url, .. ShownProgram.OneNodeOnFreePorts]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync($"{url}/orders/1", new { item = "tea", total = 5 });
        response.EnsureSuccessStatusCode();
        await Eventually.HoldsAsync("the order is paid", async () => (await http.GetStringAsync($"{url}/orders")).Contains("\"paid\""));
    }

    /// <summary>Installs the packed template, and returns the folder of a new solution.</summary>
    public static async Task<string> CreateServiceAsync(PackedClone packed, string name)
    {
        // The account's own templates stay as they are.
        string[] hive = ["--debug:custom-hive", Path.Combine(packed.Folder, $"templates-{name}")];
        var package = Path.Combine(packed.Packages, $"{Templates}.*.nupkg");
        var folder = packed.CreateProjectFolder(name);
        await PackedClone.RunAsync(folder, "dotnet", ["new", "install", package, .. hive]);
        await PackedClone.RunAsync(folder, "dotnet", ["new", "actorcluster", .. hive]);
        return folder;
    }

    private static string[] FreeAddresses(int count) => [.. LocalCluster.FreePorts(count).Select(port => $"127.0.0.1:{port}")];

    private static async Task RunTemplateAsync(PackedClone packed)
    {
        var folder = await CreateServiceAsync(packed, "shop");
        Assert.StartsWith("# shop", await File.ReadAllTextAsync(Path.Combine(folder, "README.md")), StringComparison.Ordinal);
        await RunServiceAsync(folder);
        Assert.True(Directory.Exists(Path.Combine(folder, "Service", "node-data", "n1")));
        await RefuseChangingWorkflowAsync(Path.Combine(folder, "Service"));
    }

    private static async Task RefuseChangingWorkflowAsync(string service)
    {
        await File.WriteAllTextAsync(Path.Combine(service, "Careless.cs"), """
            using Microsoft.DurableTask;

            public class Careless : TaskOrchestrator<string, string>
            {
                public override async Task<string> RunAsync(TaskOrchestrationContext context, string url)
                {
                    await Task.Delay(100);
                    return $"{DateTime.Now} {Guid.NewGuid()} {await new HttpClient().GetStringAsync(url)}";
                }
            }
            """);
        var refusal = await Assert.ThrowsAsync<Xunit.Sdk.TrueException>(() => PackedClone.CompileAsync(service, "build"));
        Assert.All(["DURABLE0001", "DURABLE0002", "DURABLE0003", "DURABLE0005"], rule => Assert.Contains($"error {rule}", refusal.Message));
    }

    /// <summary>A store's package has no API. Only its own code can refuse this location, which it does before any request.</summary>
    private async Task RunStoreAsync(PackedClone packed, string location, string refusal)
    {
        const string Program = """
            using ActorCluster.Hosting;

            try
            {
                var builder = Host.CreateApplicationBuilder(args);
                builder.Services.AddActorCluster();
                using var host = builder.Build();
                await host.StartAsync();
            }
            catch (Exception failure)
            {
                Console.WriteLine(failure);
            }

            return 0;
            """;
        string[] arguments = [.. ShownProgram.OneNodeOnFreePorts, $"--ActorCluster:Archive:Location={location}"];
        Assert.Contains(refusal, await RunProgramAsync(packed, Program, arguments));
    }

    private async Task RunCommandsAsync(PackedClone packed)
    {
        var commands = Page.Blocks.SelectMany(block => block.Code.Split('\n', StringSplitOptions.RemoveEmptyEntries)).ToList();
        Assert.Equal("actorcluster up", commands[0]);
        var cluster = await StartClusterAsync(packed);
        await using var up = cluster.Up;
        foreach (var command in commands.Skip(1))
        {
            await PackedClone.RunAsync(cluster.Folder, await packed.InstallToolOnceAsync(), command.Split(' ')[1..]);
        }
    }

    private async Task RunFragmentsAsync(PackedClone packed)
    {
        var cluster = await StartClusterAsync(packed);
        await using var up = cluster.Up;
        List<CodeBlock> fragments =
        [
            .. from block in Page.Blocks
               where block.Language == "csharp"
               select block with { Tag = "", Code = Endpoints().Replace(block.Code, $"\"{cluster.Client}\"") },
        ];
        Assert.NotEmpty(fragments);

        string[] addresses = ["Client", "Http", "Remoting", "Kafka"];
        var output = await RunProgramAsync(
            packed,
            FragmentHost.Around(fragments, $"AddActorClusterClient(\"{cluster.Client}\")"),
            [
                "--environment=Development",
                .. addresses.Zip(FreeAddresses(addresses.Length), (name, address) => $"--ActorCluster:Members:n1:{name}={address}"),
            ]);
        Assert.All(Page.Blocks.Where(block => block.Language == "text"), shown => Assert.Contains(shown.Code, output));
    }

    private async Task<string> RunProgramAsync(PackedClone packed, string program, params string[] arguments)
    {
        var name = $"Uses{Package.Replace(".", "")}";
        var folder = packed.WriteProject(name, WebSdk, program, [packed.ReferenceTo(Package), .. OtherReferences(packed)]);
        await PackedClone.CompileAsync(folder, "build", "--nologo", "-v", "quiet");
        return await PackedClone.RunAsync(folder, "dotnet", [$"bin/Debug/net11.0/{name}.dll", .. arguments]);
    }

    private string[] OtherReferences(PackedClone packed) =>
        Package == "ActorCluster.EntityFrameworkCore" ? [packed.ReferenceTo("ActorCluster")] : [];

    private string CentralVersionOf(string name) =>
        XDocument.Load(Path.Combine(Page.Root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Single(package => package.Attribute("Include")!.Value == name).Attribute("Version")!.Value;

    /// <summary>Runs the README's service under each AppHost in the manual. Only NuGet supplies the nodes.</summary>
    private async Task RunAppHostsAsync(PackedClone packed)
    {
        // An AppHost keeps data in its folder, so the manual of each release gets its own.
        var solution = $"aspire-{Guid.NewGuid():N}";
        var at = FreeAddresses(3);
        var service = Page.Blocks.Single(block => block.Tag == "Program.cs").Code;
        var api = packed.WriteProject($"{solution}/Api", WebSdk, service, packed.ReferenceTo("ActorCluster.Client"));
        await File.WriteAllTextAsync(
            Path.Combine(Directory.CreateDirectory(Path.Combine(api, "Properties")).FullName, "launchSettings.json"),
            $$"""{ "profiles": { "http": { "commandName": "Project", "applicationUrl": "http://{{at[0]}}" } } }""");

        var example = XDocument.Load(Path.Combine(Page.Root, "src/examples/ActorCluster.AppHost/ActorCluster.AppHost.csproj"));
        var sdk = example.Root!.Attribute("Sdk")!.Value;
        string[] items =
        [
            .. from reference in example.Descendants("PackageReference")
               let name = reference.Attribute("Include")!.Value
               select $"""<PackageReference Include="{name}" Version="{CentralVersionOf(name)}" />""",
        ];
        var appHosts = ManualPage.AllIn(Page.Root).SelectMany(page => page.Blocks).Where(block => block.Tag == "AppHost.cs").ToList();
        Assert.NotEmpty(appHosts);
        foreach (var appHost in appHosts)
        {
            var folder = packed.WriteProject($"{solution}/AppHost", sdk, appHost.Code, [packed.ReferenceTo(Package), .. items]);
            await PackedClone.CompileAsync(folder, "build", "--nologo", "-v", "quiet");
            await using var running = await BackgroundProgram.StartAsync(
                "Distributed application started", folder, "dotnet", "bin/Debug/net11.0/AppHost.dll",
                $"--ASPNETCORE_URLS=http://{at[1]}", $"--ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://{at[2]}",
                "--ASPIRE_ALLOW_UNSECURED_TRANSPORT=true");

            // Aspire's proxy holds the request until the service listens.
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            using var response = await http.PostAsync($"http://{at[0]}/visits", null);
            Assert.Equal("1", await response.Content.ReadAsStringAsync());
        }
    }

    [GeneratedRegex(""" "[\w.]+:2379(,[\w.]+:\d+)*" """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Endpoints();
}

using System.IO.Compression;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The packages that <c>dotnet pack</c> makes, in projects that know nothing of this repository.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class PackagesSpec(PackedClone packed)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public static TheoryData<string> Packages => [.. PackageReadme.All.Select(readme => readme.Package)];

    [TheoryNeeding("git")]
    [MemberData(nameof(Packages))]
    public Task A_package_installs_and_runs_the_example_in_its_readme(string package) =>
        PackageReadme.All.Single(readme => readme.Package == package).RunAsync(packed);

    [FactNeeding("git")]
    public async Task An_application_runs_on_the_library_and_the_tool_talks_to_it()
    {
        var tool = await packed.InstallToolOnceAsync();
        Assert.NotEmpty(Directory.GetFiles(Path.GetDirectoryName(tool)!, "THIRD-PARTY-NOTICES.txt", SearchOption.AllDirectories));
        var app = packed.WriteProject("app", "Microsoft.NET.Sdk.Web", """
            using ActorCluster.AkkaPlugins;
            using ActorCluster.Client;
            using ActorCluster.Hosting;
            using ActorCluster.Workflows;
            using Akka.Actor;
            using Akka.Coordination;
            using Akka.Hosting;
            using Microsoft.DurableTask.Client;

            var builder = Host.CreateApplicationBuilder(["--environment=Development"]);
            builder.Services.AddActorClusterService("greeter");
            builder.Services.AddActorCluster(options => options.Hocon = args[1]);
            builder.Services.AddAkka("app", akka => akka.WithActorClusterLease());
            builder.Services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<string>("greet", (context, text) =>
                context.CommitAsync(new AtomicCommit().PutValue("greeting", text))));
            using var host = builder.Build();
            await host.StartAsync();
            await using var client = new ActorClusterClient(args[0]);
            await host.Services.GetRequiredService<ActorCluster.ClusterNode>().WhenServing;
            var lease = LeaseProvider.Get(host.Services.GetRequiredService<ActorSystem>()).GetLease("l", ActorClusterPlugins.Lease, "app");
            await client.Keys.PutAsync("greeting", "no workflow");
            var workflows = host.Services.GetRequiredService<DurableTaskClient>();
            var id = await workflows.ScheduleNewOrchestrationInstanceAsync("greet", await lease.Acquire() ? "hello" : "no lease");
            await workflows.WaitForInstanceCompletionAsync(id);
            Console.WriteLine("written");
            await host.WaitForShutdownAsync();
            """, packed.ReferenceTo("ActorCluster.AkkaPlugins"), packed.ReferenceTo("ActorCluster.Workflows"));
        await PackedClone.CompileAsync(app, "build", "--nologo", "-v", "quiet");

        string[] at = [.. LocalCluster.FreePorts(3).Select(port => $"127.0.0.1:{port}")];
        var settings = $$"""actorcluster.members.app { client = "{{at[0]}}", http = "{{at[1]}}", remoting = "{{at[2]}}" }""";
        using var application = PackedClone.Start(app, "dotnet", "bin/Debug/net11.0/app.dll", at[0], settings);
        try
        {
            while (await application.StandardOutput.ReadLineAsync().WaitAsync(Patience) is { } line && line != "written")
            {
            }

            var read = await PackedClone.RunAsync(packed.Folder, tool, "kv", "get", "greeting", "--endpoints", at[0]);
            Assert.Equal("hello", read.Trim());
        }
        finally
        {
            application.Kill(entireProcessTree: true);
            await application.WaitForExitAsync();
        }
    }

    [FactNeeding("git", "wine")]
    public async Task The_tool_runs_as_a_Windows_program_and_keeps_its_data_through_a_kill()
    {
        await packed.PackOnceAsync();
        var folder = Path.Combine(packed.Folder, "windows");
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(packed.Packages, $"ActorCluster.Tool.any.{packed.Version}.nupkg"), folder);
        await using var node = new WineNode(Path.Combine(folder, "tools/net11.0/any/ActorCluster.Server.dll"));

        await node.StartAsync();
        Assert.Equal("OK\r\n", await node.RunAsync("kv", "put", "greeting", "hello"));
        Assert.Equal("1\r\n", await node.RunAsync("publish", "orders", "42"));
        Assert.Contains("orders", await node.RunAsync("query", "select name from _topics"));
        Assert.Contains("checksum", await node.RunAsync("snapshot", "save", "all.backup"));
        await node.KillAsync();

        await node.StartAsync();
        Assert.Equal("hello\r\n", await node.RunAsync("kv", "get", "greeting"));
        Assert.Equal("2\r\n", await node.RunAsync("publish", "orders", "43"));
    }

    [TheoryNeeding("git")]
    [InlineData("ActorCluster", "", "System.Linq")]
    [InlineData("ActorCluster.AkkaPlugins", "", "System.Linq")]
    [InlineData("ActorCluster", """<PackageReference Include="LanguageExt.Core" Version="4.4.9" />""", "LanguageExt.Core")]
    [InlineData("ActorCluster", """<PackageReference Include="Akka.Persistence.Sql" Version="1.5.73" />""", "LanguageExt.Core")]
    public async Task An_application_sees_the_SQL_journal_but_LanguageExt_only_if_it_asks(string package, string other, string ownerOfZip)
    {
        await packed.PackOnceAsync();
        var name = $"linq{Guid.NewGuid():N}";
        var app = packed.WriteProject(name, "Microsoft.NET.Sdk.Web", """
            using System.Linq.Expressions;
            using ActorCluster.Client;
            using ActorCluster.Hosting;

            var builder = Host.CreateApplicationBuilder(args);
            builder.Services.AddActorCluster(options => options.Hocon = "actorcluster.journal.provider = \"SQLite.MS\"");
            using var host = builder.Build();
            await host.StartAsync();
            await host.Services.GetRequiredService<IActorCluster>().Keys.PutAsync("a", "b");
            await host.StopAsync();

            Expression<Func<int[], object>> zip = numbers => numbers.Zip(numbers);
            Console.WriteLine($"Zip is from {((MethodCallExpression)zip.Body).Method.Module.Name}");
            Console.WriteLine(Akka.Persistence.Sql.Query.SqlReadJournal.Identifier);
            Console.WriteLine($"{Akka.Persistence.Query.Offset.NoOffset()} {typeof(LinqToDB.DataOptions)}");
            """, packed.ReferenceTo(package), packed.ReferenceTo("ActorCluster.SqlJournal"), other);
        await PackedClone.CompileAsync(app, "build", "--nologo", "-v", "quiet");

        var output = await PackedClone.RunAsync(app, "dotnet", [$"bin/Debug/net11.0/{name}.dll", .. Docs.ShownProgram.OneNodeOnFreePorts]);

        Assert.Contains($"Zip is from {ownerOfZip}.dll", output, StringComparison.Ordinal);
    }

    [FactNeeding("git")]
    public async Task Every_symbol_package_has_symbols_as_nuget_org_requires()
    {
        await packed.PackOnceAsync();

        var withSymbols = PackageSymbols.In(packed.Packages).Select(symbols => symbols.File.Split('/')[0]).ToList();
        Assert.NotEmpty(withSymbols);
        Assert.All(Directory.GetFiles(packed.Packages, "*.snupkg"), package => Assert.Contains(Path.GetFileName(package), withSymbols));
    }

    [FactNeeding("git")]
    public async Task A_debugger_finds_the_sources_where_they_are_hosted_or_in_the_symbols()
    {
        await packed.PackOnceAsync();

        // The remote is a folder, which nobody else can read.
        var symbols = PackageSymbols.In(packed.Packages);
        var libraries = PackageReadme.All.Where(readme => readme.Package != PackageReadme.Templates)
            .Select(readme => readme.Package == PackageReadme.Tool ? $"{readme.Package}.any." : $"{readme.Package}.");
        Assert.All(libraries, library => Assert.Contains(symbols, each => each.File.StartsWith($"{library}{packed.Version}", StringComparison.Ordinal)));
        Assert.All(symbols, each =>
        {
            Assert.Null(each.Link);
            Assert.Equal(each.Sources, each.Embedded);
            Assert.All(each.Sources, source => Assert.StartsWith("/_/src/", source, StringComparison.Ordinal));
        });

        var hosted = Path.Combine(packed.Folder, "hosted");
        await PackedClone.RunAsync(packed.Clone, PackedClone.Git, "remote", "set-url", "origin", "git@github.com:example/actorcluster.git");
        await packed.PackAsync("src/ActorCluster.Client", hosted);
        var commit = (await PackedClone.RunAsync(packed.Clone, PackedClone.Git, "rev-parse", "HEAD")).Trim();
        var client = Assert.Single(PackageSymbols.In(hosted));
        var link = $$$"""{"documents":{"/_/*":"https://raw.githubusercontent.com/example/actorcluster/{{{commit}}}/*"}}""";
        Assert.Equal(link, client.Link);

        // Only generated sources are embedded.
        Assert.All(client.Embedded, source => Assert.Contains("/obj/", source, StringComparison.Ordinal));
    }
}

using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Packages;

/// <summary>The packages say which versions they work with.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class PackageVersionTests(PackedClone packed)
{
    [FactNeeding("git")]
    public async Task Our_packages_need_each_others_exact_version_and_the_libraries_that_we_extend_are_bounded()
    {
        await packed.PackOnceAsync();

        var dependencies = Directory.GetFiles(packed.Packages, $"*.{packed.Version}.nupkg").SelectMany(DependenciesOf).ToList();

        Assert.Equal([$"[{packed.Version}]"], RangesOf("ActorCluster"));
        Assert.EndsWith(", 12.0.0)", Assert.Single(RangesOf("Microsoft.EntityFrameworkCore")));
        Assert.EndsWith(", 2.0.0)", Assert.Single(RangesOf("Microsoft.DurableTask")));

        IEnumerable<string> RangesOf(string prefix) =>
            dependencies.Where(each => each.Id.StartsWith(prefix, StringComparison.Ordinal)).Select(each => each.Range).Distinct();
    }

    /// <summary>Like the packages up to 0.9.0, the stand-in accepts any later version of the client.</summary>
    [FactNeeding("git")]
    public async Task A_mix_with_an_earlier_package_fails_the_build_and_names_it()
    {
        await packed.PackOnceAsync();
        var client = packed.ReferenceTo("ActorCluster.Client");
        var earlier = packed.WriteProject("ActorCluster.Workflows", "Microsoft.NET.Sdk", "return;", client);
        var feed = Path.Combine(packed.Folder, "earlier");
        await PackedClone.CompileAsync(earlier, "pack", "-o", feed, "-v", "quiet", $"-p:PackageVersion={packed.EarlierVersion}");
        var reference = $"""<PackageReference Include="ActorCluster.Workflows" Version="{packed.EarlierVersion}" />""";
        var app = packed.WriteProject("mixed", "Microsoft.NET.Sdk.Web", "return;", packed.ReferenceTo("ActorCluster"), reference);

        var failure = await Assert.ThrowsAsync<TrueException>(() =>
            PackedClone.CompileAsync(app, "build", "-v", "quiet", $"-p:RestoreAdditionalProjectSources={feed}"));

        Assert.Contains("AC0001", failure.Message);
        Assert.Contains($"ActorCluster.Workflows {packed.EarlierVersion}", failure.Message);
    }

    [FactNeeding("git")]
    public async Task An_application_gets_the_commit_and_an_OpenTelemetry_without_the_advisory()
    {
        await packed.PackOnceAsync();
        var app = packed.WriteProject("plain", "Microsoft.NET.Sdk.Web", "return;", packed.ReferenceTo("ActorCluster"));

        await PackedClone.CompileAsync(app, "build", "-v", "quiet");

        var commit = (await PackedClone.RunAsync(packed.Clone, PackedClone.Git, "rev-parse", "HEAD")).Trim();
        Assert.Contains($"+{commit}", await File.ReadAllTextAsync(Path.Combine(app, "bin/Debug/net11.0/plain.runtimeconfig.json")));
        var libraries = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(app, "obj/project.assets.json")))!["libraries"]!.AsObject();
        var telemetry = libraries.Select(each => each.Key.Split('/')).Single(parts => parts[0] == "OpenTelemetry.Api");
        Assert.True(Version.Parse(telemetry[1]) >= new Version(1, 15, 3), $"applications get OpenTelemetry.Api {telemetry[1]}");
    }

    private static List<(string Id, string Range)> DependenciesOf(string package)
    {
        using var files = ZipFile.OpenRead(package);
        using var manifest = files.Entries.Single(entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return
        [
            .. from element in XDocument.Load(manifest).Descendants()
               where element.Name.LocalName == "dependency"
               select (element.Attribute("id")!.Value, element.Attribute("version")!.Value),
        ];
    }
}

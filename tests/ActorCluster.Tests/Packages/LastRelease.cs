using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Tests.Docs;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The files of the last release, taken from git. Its programs are built against today's packages.</summary>
internal sealed class LastRelease(PackedClone packed, string root)
{
    public const string Version = "0.12.0";

    private const string Commit = "08550c634738606e483e684f33ca3943d1fb869a";

    /// <summary>The release's log format, which is its minor number.</summary>
    public static int Format => System.Version.Parse(Version).Minor;

    public string Root => root;

    /// <summary>The option with which the template or an example takes today's packages.</summary>
    public string[] TodaysPackages => [$"-p:ActorClusterVersion=[{packed.Version}]"];

    /// <summary>The folder with the release's own packages, which all tests share.</summary>
    private string Feed => Path.Combine(packed.Folder, "released");

    /// <summary>Makes a copy that the caller may change.</summary>
    public static async Task<LastRelease> ExtractAsync(PackedClone packed)
    {
        var root = await ExtractFilesAsync(packed);

        // An example must fail to build if it still refers to a library of its own release.
        Directory.GetDirectories(Path.Combine(root, "src")).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .ToList().ForEach(File.Delete);
        await packed.PackOnceAsync();
        return new(packed, root);
    }

    /// <summary>Packs the release's libraries once, and returns the options with which a project takes those instead of today's.</summary>
    public async Task<string[]> PackReleasedAsync()
    {
        if (!Directory.Exists(Feed))
        {
            await PackedClone.CompileAsync(
                await ExtractFilesAsync(packed), "pack", Path.Combine("src", "Service.slnf"), "-c", "Debug", "-o", Feed, "-v", "quiet",
                $"-p:PackageVersion={packed.ReleasedVersion}", "-p:RunAnalyzers=false");
        }

        return [$"-p:ActorClusterVersion=[{packed.ReleasedVersion}]", $"-p:RestoreAdditionalProjectSources={Feed}"];
    }

    /// <summary>Moves the template away from the repository's build settings, and returns its folder.</summary>
    public string TakeTemplate()
    {
        var folder = $"{root}-template";
        Directory.Move(Path.Combine(root, ServiceTemplate.Folder), folder);
        return folder;
    }

    /// <summary>Builds an example with a package in the place of each referenced project, and returns its assembly's path.</summary>
    public async Task<string> BuildExampleAsync(string name, string[]? packages = null)
    {
        var examples = Path.Combine(root, "src", "examples");
        await File.WriteAllTextAsync(Path.Combine(examples, "Directory.Build.targets"), """
            <Project>
              <ItemGroup>
                <PackageReference Include="@(ProjectReference -> '%(Filename)')" VersionOverride="$(ActorClusterVersion)" />
                <ProjectReference Remove="@(ProjectReference)" />
              </ItemGroup>
            </Project>
            """);
        var folder = Path.Combine(examples, $"ActorCluster.{name}");
        string[] build = ["build", "-v", "quiet", "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false"];
        await PackedClone.CompileAsync(folder, [.. build, .. packages ?? TodaysPackages]);
        return Path.Combine(folder, "bin", "Debug", "net11.0", $"ActorCluster.{name}.dll");
    }

    /// <summary>Builds one project with the packages that the manual uses. A project for each page would take minutes longer.</summary>
    public async Task<ProgramLibraries> BuildManualLibrariesAsync()
    {
        string[] packages = ["AkkaPlugins", "AspNetCore", "EntityFrameworkCore", "Kafka", "SqlJournal", "Workflows"];
        var sqlite = XDocument.Load(Path.Combine(root, ServiceTemplate.Folder, "Service", "Service.csproj")).Descendants("PackageReference")
            .Single(package => package.Attribute("Include")!.Value == "Microsoft.EntityFrameworkCore.Sqlite");
        string[] others = ["xunit", "Microsoft.AspNetCore.Mvc.Testing", "Npgsql.EntityFrameworkCore.PostgreSQL", "Polly.Core"];
        var foreign = XDocument.Load(Path.Combine(root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Where(package => others.Contains(package.Attribute("Include")!.Value))
            .Select(package => $"{new XElement("PackageReference", package.Attributes())}");
        string[] items = [$"{sqlite}", .. foreign, .. packages.Select(name => packed.ReferenceTo($"ActorCluster.{name}"))];
        var folder = packed.WriteProject("Manual", "Microsoft.NET.Sdk.Web", "return;", items);
        var built = JsonNode.Parse(await PackedClone.RunAsync(folder, "dotnet", "build", "-t:Build", "-getItem:ReferencePath"))!;
        var references = built["Items"]!["ReferencePath"]!.AsArray().Select(each => $"{each!["Identity"]}");

        // A member may have become obsolete since the release.
        return new(Path.Combine(folder, "bin", "Debug", "net11.0", "Manual"), references) { FailsAt = DiagnosticSeverity.Error };
    }

    /// <summary>Makes a project of the subscription example and its test, and returns its folder.</summary>
    public string TakeBillingTests()
    {
        var tests = Path.Combine(root, "tests");
        var xunit = XDocument.Load(Path.Combine(root, ServiceTemplate.Folder, "Tests", "Tests.csproj")).Descendants("PackageReference");
        var example = Path.Combine(root, "src", "examples", "ActorCluster.Billing");
        string[] items =
        [
            .. xunit.Select(package => $"{package}"), packed.ReferenceTo("ActorCluster"), packed.ReferenceTo("ActorCluster.Workflows"),
            $"""<Compile Include="{example}/*.cs;{tests}/Shared/Eventually.cs" Exclude="{example}/Program.cs" />""",
            """<Using Include="ActorCluster.Tests.Harness" />""",
        ];

        // The test looks at the node's workers, which only an assembly of this name may.
        var test = File.ReadAllText(Path.Combine(tests, "ActorCluster.Tests", "Examples", "BillingYearsTests.cs"));
        var source = test.Replace("extern alias Billing;", "").Replace("Billing::", "").Replace("[Long]", "");
        return packed.WriteProject("ActorCluster.Tests", "Microsoft.NET.Sdk.Web", source, items);
    }

    private static async Task<string> ExtractFilesAsync(PackedClone packed)
    {
        var root = packed.CreateProjectFolder($"release-{Guid.NewGuid():N}");
        var found = await PackedClone.RunAsync(Repository.Root, PackedClone.Git, "rev-list", "--ignore-missing", "--no-walk", Commit);
        Assert.True(found != "", $"This clone lacks release {Version} ({Commit}). Run 'git fetch --unshallow'.");
        await PackedClone.RunAsync(Repository.Root, PackedClone.Git, "archive", "--output", $"{root}.zip", Commit);
        await ZipFile.ExtractToDirectoryAsync($"{root}.zip", root);
        Assert.Equal(Version, XDocument.Load(Path.Combine(root, "Directory.Build.props")).Descendants("Version").Single().Value);
        return root;
    }
}

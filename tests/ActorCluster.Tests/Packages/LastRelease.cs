using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Tests.Docs;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The files of the last release, taken from git. Its programs are built against today's packages.</summary>
internal sealed partial class LastRelease(PackedClone packed, string root)
{
    public const string Version = "0.11.0";

    private const string Commit = "d186ce8a1cee7cda79469e61769bb51a375d7f0c";

    public string Root => root;

    /// <summary>The option with which the template or an example takes today's packages.</summary>
    public string[] TodaysPackages => [$"-p:ActorClusterVersion=[{packed.Version}]"];

    /// <summary>The folder with the release's own packages, which all tests share.</summary>
    private string Feed => Path.Combine(packed.Folder, "released");

    /// <summary>The programs run on today's .NET, and are otherwise as released until <see cref="TakeChangelogSteps"/>.</summary>
    public static async Task<LastRelease> ExtractAsync(PackedClone packed)
    {
        var root = await ExtractFilesAsync(packed);

        // An example must fail to build if it still refers to a library of its own release.
        Directory.GetDirectories(Path.Combine(root, "src")).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .ToList().ForEach(File.Delete);
        ReleasedProjects.Retarget(root);
        await packed.PackOnceAsync();
        return new(packed, root);
    }

    /// <summary>Makes the changelog's edits in the programs and pages of a folder.</summary>
    public static void TakeChangelogSteps(string folder)
    {
        ReleasedProjects.UpdatePackages(folder);
        var files = Directory.GetFiles(folder, "*.*", SearchOption.AllDirectories).Where(file => Path.GetExtension(file) is ".cs" or ".md");
        foreach (var file in files)
        {
            var text = File.ReadAllText(file);
            if (DefaultsArgument().IsMatch(text))
            {
                File.WriteAllText(file, DefaultsArgument().Replace(text, ""));
            }
        }

        // Several embedded members need "init", and a shared write that must work in a minority asks for one node.
        const string Init = "dotnet run -c Release --project src/ActorCluster.Server -- init --data ../Orders/Service/node-data";
        const string Permit = """await File.WriteAllBytesAsync(Path.Combine(folder, "new-cluster"), []);""";
        Edit("src/docs/tutorial.md", "cd ../Orders/Service\n", $"{Init}\ncd ../Orders/Service\n");
        Edit("src/docs/tutorial.md", ".IncrementAsync()", ".IncrementAsync(1, SharedLevel.One)");
        Edit("src/examples/ActorCluster.Bank/Split.cs", "using var split", $"{Permit} using var split");

        void Edit(string file, string before, string after)
        {
            if (Path.Combine(folder, file) is var path && File.Exists(path))
            {
                File.WriteAllText(path, File.ReadAllText(path).Replace(before, after, StringComparison.Ordinal));
            }
        }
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
        string[] packages = ["AkkaPlugins", "AspNetCore", "EntityFrameworkCore", "Kafka", "Workflows"];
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
        ReleasedProjects.AllowTodaysSdk(root);
        return root;
    }

    [GeneratedRegex(@"(?<=AddActorClusterService\(""\w+""), ReleaseDefaults\.V0_11")]
    private static partial Regex DefaultsArgument();
}

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The packages that <c>dotnet pack</c> makes in a fresh clone of this repository, which has what is not committed yet, too.</summary>
public sealed partial class PackedClone : IDisposable
{
    private readonly Lazy<Task> _packing;
    private readonly Lazy<Task<string>> _installing;
    private readonly SemaphoreSlim _aspireTurn = new(1);

    public PackedClone()
    {
        _packing = new(CloneAndPackAsync);
        _installing = new(InstallToolAsync);
        File.WriteAllText(
            Path.Combine(Directory.CreateDirectory(Projects).FullName, "nuget.config"),
            $"""<configuration><packageSources><add key="packed" value="{Packages}" /></packageSources></configuration>""");
    }

    public static string Git => ForeignProgram.PathOf("git");

    /// <summary>A folder for all that the tests make.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster-packages-").FullName;

    public string Clone => Path.Combine(Folder, "clone");

    public string Packages => Path.Combine(Folder, "packages");

    /// <summary>Of its own: NuGet believes what it has of a version.</summary>
    public string Version { get; } = $"0.0.1-test{Guid.NewGuid():N}";

    /// <summary>For a package that stands in for one of an earlier release.</summary>
    public string EarlierVersion { get; } = $"0.0.0-test{Guid.NewGuid():N}";

    /// <summary>For the packages of the last release.</summary>
    public string ReleasedVersion { get; } = $"0.0.0-released{Guid.NewGuid():N}";

    private string Projects => Path.Combine(Folder, "projects");

    private static string PackagesFolder => Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    /// <summary>The build that these tests are of.</summary>
    public static string Configuration => BuildFolder().Match(AppContext.BaseDirectory).Groups[1].Value;

    public Task PackOnceAsync() => _packing.Value;

    /// <summary>Returns the path of the command.</summary>
    public Task<string> InstallToolOnceAsync() => _installing.Value;

    /// <summary>Creates a folder whose projects find the packages through the <c>nuget.config</c> above it.</summary>
    public string CreateProjectFolder(string name) => Directory.CreateDirectory(Path.Combine(Projects, name)).FullName;

    /// <summary>Runs one test of Aspire at a time. Each starts many processes, and the first installs Aspire for the account.</summary>
    public async Task UseAspireAsync(Func<Task> test)
    {
        await _aspireTurn.WaitAsync();
        try
        {
            await test();
        }
        finally
        {
            _aspireTurn.Release();
        }
    }

    /// <summary>Writes a project, and returns its folder. The name can begin with parent folders, as in "shop/Api".</summary>
    public string WriteProject(string name, string sdk, string program, params IEnumerable<string> items)
    {
        var folder = CreateProjectFolder(name);
        File.WriteAllText(Path.Combine(folder, "Program.cs"), program);
        File.WriteAllText(Path.Combine(folder, $"{Path.GetFileName(name)}.csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <RunAnalyzers>false</RunAnalyzers>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>{string.Concat(items)}</ItemGroup>
            </Project>
            """);
        return folder;
    }

    public string ReferenceTo(string package) => $"""<PackageReference Include="{package}" Version="{Version}" />""";

    private async Task<string> InstallToolAsync()
    {
        await PackOnceAsync();
        var tool = Path.Combine(Folder, "tool");
        await RunAsync(
            Folder, "dotnet", "tool", "install", "ActorCluster.Tool", "--tool-path", tool, "--add-source", Packages, "--version", Version);
        return Directory.GetFiles(tool, "actorcluster*").Single();
    }

    private async Task CloneAndPackAsync()
    {
        var origin = Path.Combine(Folder, "origin");
        await RunAsync(Folder, Git, "init", "--quiet", origin);
        await RunAsync(origin, Git, "--work-tree", Repository.Root, "add", "--all");
        await RunAsync(
            origin, Git, "-c", "user.name=test", "-c", "user.email=test", "-c", "commit.gpgsign=false", "commit", "--quiet", "--message", "All files");
        await RunAsync(Folder, Git, "clone", "--quiet", new Uri(origin).ToString(), Clone);
        await PackAsync("ActorCluster.sln", Packages);
    }

    public void Dispose()
    {
        _aspireTurn.Dispose();

        // Git's objects are read-only, and Windows does not delete such files.
        foreach (var file in new DirectoryInfo(Folder).EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.IsReadOnly))
        {
            file.IsReadOnly = false;
        }

        Directory.Delete(Folder, recursive: true);
        string[] versions = [Version, EarlierVersion, ReleasedVersion];
        foreach (var package in Directory.GetDirectories(PackagesFolder, "actorcluster*"))
        {
            foreach (var copy in versions.Select(each => Path.Combine(package, each)).Where(Directory.Exists))
            {
                Directory.Delete(copy, recursive: true);
            }
        }
    }

    /// <summary>Packs a project or the solution as CI does. The build of these tests has analysed the same sources.</summary>
    public Task PackAsync(string project, string packages) => CompileAsync(
        Clone, "pack", project, "-c", Configuration, "-o", packages, "--nologo", "-v", "quiet",
        $"-p:PackageVersion={Version}", "-p:ContinuousIntegrationBuild=true", "-p:RunAnalyzers=false");

    public static Task CompileAsync(string folder, params string[] arguments) => RunAsync(folder, "dotnet", arguments);

    public static Process Start(string folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true };

        // An AppHost's build needs dnx, which lies beside dotnet. Some installations link only the latter into the path.
        var dotnetRoot = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        start.Environment["PATH"] = $"{ForeignProgram.FullPath}{Path.PathSeparator}{dotnetRoot}";
        start.Environment["ASPIRE_CLI_TELEMETRY_OPTOUT"] = "true";
        start.Environment.Remove("DOTNET_TC_CallCountThreshold"); // Compilers run long enough to gain by optimizing.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = start.Environment["ASPIRE_VERSION_CHECK_DISABLED"] = "true";
        return Process.Start(start)!;
    }

    /// <summary>Runs a program, which has to succeed.</summary>
    /// <returns>What it printed.</returns>
    public static async Task<string> RunAsync(string folder, string program, params string[] arguments)
    {
        using var process = Start(folder, program, arguments);
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, new StringBuilder($"{program} {string.Join(' ', arguments)}\n").Append(output).Append(await errors).ToString());
        return output;
    }

    [GeneratedRegex(@"[/\\]bin[/\\](\w+)[/\\]")]
    private static partial Regex BuildFolder();
}

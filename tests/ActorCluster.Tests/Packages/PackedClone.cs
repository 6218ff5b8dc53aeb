using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The packages that <c>dotnet pack</c> makes in a fresh clone of this repository, which has what is not committed yet, too.</summary>
public sealed partial class PackedClone : IAsyncLifetime
{
    /// <summary>Packing has a low priority. On a slow machine it gets no core until the tests of processes have ended.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(50);

    /// <summary>A folder for all that the tests make.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster-packages-").FullName;

    public string Clone => Path.Combine(Folder, "clone");

    public string Packages => Path.Combine(Folder, "packages");

    /// <summary>Of its own: NuGet believes what it has of a version.</summary>
    public string Version { get; } = $"0.0.1-test{Guid.NewGuid():N}";

    private static string PackagesFolder => Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    /// <summary>The build that these tests are of.</summary>
    private static string Configuration => BuildFolder().Match(AppContext.BaseDirectory).Groups[1].Value;

    public async Task InitializeAsync()
    {
        if (ForeignProgram.WhyUnusable("git") is not null)
        {
            return; // The tests are skipped.
        }

        var origin = Path.Combine(Folder, "origin");
        await RunAsync(Folder, "git", "init", "--quiet", origin);
        await RunAsync(origin, "git", "--work-tree", Repository.Root, "add", "--all");
        await RunAsync(
            origin, "git", "-c", "user.name=test", "-c", "user.email=test", "-c", "commit.gpgsign=false", "commit", "--quiet", "--message", "All files");
        await RunAsync(Folder, "git", "clone", "--quiet", new Uri(origin).ToString(), Clone);
        await PackAsync("ActorCluster.sln", Packages);
    }

    public Task DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        foreach (var package in Directory.GetDirectories(PackagesFolder, "actorcluster*"))
        {
            var copy = Path.Combine(package, Version);
            if (Directory.Exists(copy))
            {
                Directory.Delete(copy, recursive: true);
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Packs a project or the solution as CI does. The build of these tests has analysed the same sources.</summary>
    public Task PackAsync(string project, string packages) => CompileAsync(
        Clone, "pack", project, "-c", Configuration, "-o", packages, "--nologo", "-v", "quiet",
        $"-p:PackageVersion={Version}", "-p:ContinuousIntegrationBuild=true", "-p:RunAnalyzers=false");

    /// <summary>Runs <c>dotnet</c> at a low priority, so that it can run beside tests that expect answers in time.</summary>
    public static Task CompileAsync(string folder, params string[] arguments) =>
        OperatingSystem.IsWindows() ? RunAsync(folder, "dotnet", arguments) : RunAsync(folder, "nice", ["dotnet", .. arguments]);

    public static Process Start(string folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        return Process.Start(start)!;
    }

    /// <summary>Runs a program, which has to succeed.</summary>
    /// <returns>What it printed.</returns>
    public static async Task<string> RunAsync(string folder, string program, params string[] arguments)
    {
        using var process = Start(folder, program, arguments);
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(Patience);
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, new StringBuilder($"{program} {string.Join(' ', arguments)}\n").Append(output).Append(await errors).ToString());
        return output;
    }

    [GeneratedRegex(@"[/\\]bin[/\\](\w+)[/\\]")]
    private static partial Regex BuildFolder();
}

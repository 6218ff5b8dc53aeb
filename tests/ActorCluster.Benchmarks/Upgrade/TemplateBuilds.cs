using System.Diagnostics;
using System.IO.Compression;
using ActorCluster.MultiNode.Tests.Harness;
using Xunit;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>The previous release's template, built with the packages of that release and with those of this checkout.</summary>
internal sealed class TemplateBuilds : IDisposable
{
    private const string Commit = "08550c634738606e483e684f33ca3943d1fb869a";

    /// <summary>Replaces the template's stand-in for another company, because that forgets its charges with the process.</summary>
    private const string Bank = """
        public class Bank(IConfiguration settings)
        {
            public async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
            {
                await Task.Delay(300, stop);
                Note(idempotencyKey, "charged");
                return !File.Exists(PathOf(idempotencyKey, "refunded"));
            }

            public Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop)
            {
                Note(idempotencyKey, "refunded");
                return Task.FromResult(File.Exists(PathOf(idempotencyKey, "charged")));
            }

            private void Note(string key, string entry) =>
                File.Open(PathOf(key, entry), FileMode.Create, FileAccess.Write, FileShare.ReadWrite).Dispose();

            private string PathOf(string key, string entry) => Path.Combine(settings["Bank"]!, $"{key}.{entry}");
        }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-upgrade-");

    public string Released => Path.Combine(_folder.FullName, "released", "Service.dll");

    public string Updated => Path.Combine(_folder.FullName, "updated", "Service.dll");

    private static string Checkout => Path.GetFullPath("../../../../..", AppContext.BaseDirectory);

    /// <param name="packages">Those of the release; null to pack them from its commit.</param>
    public static async Task<TemplateBuilds> BuildAsync(DirectoryInfo? packages)
    {
        var builds = new TemplateBuilds();
        var release = builds.NewFolder("release");
        await RunAsync(Checkout, "git", "archive", "--output", $"{release}.zip", Commit);
        await ZipFile.ExtractToDirectoryAsync($"{release}.zip", release);
        var released = packages?.FullName ?? await PackAsync(release, builds.NewFolder("released-packages"));
        var updated = await PackAsync(Checkout, builds.NewFolder("updated-packages"));

        // The template must leave the repository's build settings behind.
        var template = Path.Combine(builds._folder.FullName, "template");
        Directory.Move(Path.Combine(release, "src", "examples", "Template"), template);
        await File.WriteAllTextAsync(Path.Combine(template, "Service", "Bank.cs"), Bank);
        await builds.CompileAsync(template, released, builds.Released);
        await builds.CompileAsync(template, updated, builds.Updated);
        return builds;
    }

    public static async Task RunAsync(string folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder };
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        await using var child = new ChildProgram(start);
        Assert.True(await child.WhenEndedAsync() == 0, $"{program} {string.Join(' ', arguments)}\n{child.Output}");
    }

    public string NewFolder(string name) => _folder.CreateSubdirectory(name).FullName;

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task<string> PackAsync(string root, string packages)
    {
        await RunAsync(root, "dotnet", "pack", Path.Combine("src", "Service.slnf"), "-c", "Release", "-o", packages, "-v", "quiet");
        return packages;
    }

    /// <summary>NuGet's own cache may have another build of a version.</summary>
    private Task CompileAsync(string template, string packages, string assembly)
    {
        const string Package = "ActorCluster.Client.";
        var version = Path.GetFileNameWithoutExtension(Directory.GetFiles(packages, $"{Package}*.nupkg").Single())[Package.Length..];
        return RunAsync(
            template, "dotnet", "build", "Service", "-c", "Release", "-v", "quiet", "-o", Path.GetDirectoryName(assembly)!,
            $"-p:ActorClusterVersion=[{version}]", $"-p:RestoreAdditionalProjectSources={packages}",
            $"-p:RestorePackagesPath={Path.Combine(_folder.FullName, "nuget")}");
    }
}

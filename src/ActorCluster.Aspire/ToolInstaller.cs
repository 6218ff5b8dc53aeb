using System.Diagnostics;
using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Aspire;

/// <summary>
/// Installs the node program once for an AppHost. <c>dotnet tool exec</c> is no alternative: several at once race to install the package,
/// and each keeps a second process between Aspire and the node.
/// </summary>
internal sealed class ToolInstaller(IAspireStore store, RunFolder run)
{
    private const string Package = "ActorCluster.Tool";
    private const string EntryPoint = "ActorCluster.Server.dll";

    private static readonly string Version = typeof(ToolInstaller).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "ToolVersion").Value!;

    private readonly Lock _gate = new();
    private Task? _installation;

    public string Program => Path.Combine(Folder, EntryPoint);

    private string Folder => Path.Combine(store.BasePath, "actorcluster", Version);

    /// <summary>Nodes that start together share one attempt.</summary>
    /// <param name="project">The folder whose <c>nuget.config</c> applies.</param>
    /// <param name="log">The log of the node that waits.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    /// <exception cref="DistributedApplicationException">The package could not be installed.</exception>
    public Task EnsureInstalledAsync(string project, ILogger log, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (File.Exists(Program))
            {
                return Task.CompletedTask;
            }

            log.LogInformation("Installing {Package} {Version} in {Folder}", Package, Version, Folder);
            return _installation is { IsCompleted: false } ? _installation : _installation = InstallAsync(project, cancellation);
        }
    }

    private async Task InstallAsync(string project, CancellationToken cancellation)
    {
        var staging = Path.Combine(run.Path, Path.GetRandomFileName());
        await RunInstallerAsync(project, staging, cancellation);

        // One rename publishes the program, so an interrupted installation is never used.
        var installed = Directory.EnumerateFiles(staging, EntryPoint, SearchOption.AllDirectories).First();
        try
        {
            Directory.Move(Path.GetDirectoryName(installed)!, Folder);
        }
        catch (IOException) when (File.Exists(Program))
        {
            // Another run of this AppHost has installed it meanwhile.
        }
    }

    private static async Task RunInstallerAsync(string project, string folder, CancellationToken cancellation)
    {
        string[] arguments = ["tool", "install", Package, "--version", Version, "--tool-path", folder, "--ignore-failed-sources"];
        using var process = Process.Start(new ProcessStartInfo(Dotnet.Path, arguments)
        {
            WorkingDirectory = project,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        await using var killing = cancellation.Register(() => process.Kill(entireProcessTree: true));
        var output = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
        await process.WaitForExitAsync(cancellation);
        if (process.ExitCode != 0)
        {
            throw new DistributedApplicationException(
                $"{Package} {Version} could not be installed. Add a NuGet source that has it to the nuget.config of {project}, "
                + $"or install it yourself and pass its path to WithProgram.{Environment.NewLine}{string.Concat(output).Trim()}");
        }
    }
}

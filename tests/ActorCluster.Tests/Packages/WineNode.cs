using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Offline;

namespace ActorCluster.Tests.Packages;

/// <summary>One node and its command line on the Windows build of .NET, in a wine prefix of their own.</summary>
/// <param name="program">The program's assembly, which must not be precompiled for Linux.</param>
internal sealed class WineNode(string program) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-wine-").FullName;
    private readonly string[] _addresses = [.. LocalCluster.FreePorts(3).Select(port => $"127.0.0.1:{port}")];
    private BackgroundProgram? _node;

    private string Prefix => $"WINEPREFIX={_folder}/prefix";

    private string[] Command => [Prefix, Path.Combine(Repository.Root, "tests/wine/dotnet"), $"Z:{program}"];

    public async Task StartAsync()
    {
        ForeignProgram.Require("wine");
        await File.WriteAllTextAsync(Path.Combine(_folder, "node.conf"), $$"""
            actorcluster.members.n1 { client = "{{_addresses[0]}}", http = "{{_addresses[1]}}", remoting = "{{_addresses[2]}}" }
            actorcluster.snapshot.entries = 3
            actorcluster.requests.timeout = 60s
            """);
        NewCluster.PermitIfEmpty(Path.Combine(_folder, "dätä 1"));
        string[] arguments = [.. Command, "node", "--config", "node.conf", "--name", "n1", "--data", "dätä 1"];
        _node = await BackgroundProgram.StartAsync(" serves clients at ", _folder, ForeignProgram.PathOf("env"), arguments);
    }

    /// <summary>Runs a command against the node, and returns its output.</summary>
    public Task<string> RunAsync(params string[] arguments) =>
        PackedClone.RunAsync(_folder, ForeignProgram.PathOf("env"), [.. Command, .. arguments, "-e", _addresses[0], "--timeout", "60s"]);

    public async Task KillAsync()
    {
        if (_node is not null)
        {
            await _node.KillAsync();
            await _node.DisposeAsync();
            _node = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await PackedClone.RunAsync(_folder, ForeignProgram.PathOf("env"), Prefix, "sh", "-c", "wineserver --kill; wineserver --wait");
        Directory.Delete(_folder, recursive: true);
    }
}

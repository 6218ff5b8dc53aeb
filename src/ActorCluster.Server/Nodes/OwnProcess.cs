using System.Diagnostics;

namespace ActorCluster.Server.Nodes;

/// <summary>This program as a command for a process of its own.</summary>
internal static class OwnProcess
{
    /// <summary>What a program that only starts nodes says in its runtime configuration: where the server's own program is. The copy beside it may not be compiled ahead of time.</summary>
    private const string ProgramKey = "ActorCluster.Server.Program";

    /// <summary>The start of <c>actorcluster</c> with the given arguments.</summary>
    public static ProcessStartInfo Command(params IEnumerable<string> arguments)
    {
        var assembly = AppContext.GetData(ProgramKey) as string ?? typeof(OwnProcess).Assembly.Location;
        var host = Path.ChangeExtension(assembly, OperatingSystem.IsWindows() ? ".exe" : null);
        return File.Exists(host) ? new ProcessStartInfo(host, arguments) : new ProcessStartInfo("dotnet", arguments.Prepend(assembly));
    }
}

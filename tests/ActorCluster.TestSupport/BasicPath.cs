using System.Runtime.InteropServices;

namespace ActorCluster.TestSupport;

/// <summary>A value for PATH that has only .NET, and on Windows the system's own folder.</summary>
internal static class BasicPath
{
    /// <summary>On Unix, links <c>dotnet</c> into a folder that lasts as long as this process.</summary>
    public static string Create()
    {
        // The runtime is in ROOT/shared/Microsoft.NETCore.App/VERSION.
        var root = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        if (OperatingSystem.IsWindows())
        {
            return string.Join(Path.PathSeparator, root, Environment.SystemDirectory);
        }

        var folder = Directory.CreateTempSubdirectory("actorcluster-path-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        File.CreateSymbolicLink(Path.Combine(folder.FullName, "dotnet"), Path.Combine(root, "dotnet"));
        return folder.FullName;
    }
}

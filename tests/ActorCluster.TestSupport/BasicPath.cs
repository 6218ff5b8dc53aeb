namespace ActorCluster.TestSupport;

/// <summary>A value for PATH that has only .NET and the utilities that every system has.</summary>
internal static class BasicPath
{
    private static readonly string[] Programs =
        ["dotnet", "sh", "cat", "dirname", "env", "head", "mkfifo", "nice", "readlink", "sleep", "tail", "true", "uname"];

    /// <summary>Links the programs into a folder that lasts as long as this process.</summary>
    public static string Create()
    {
        if (OperatingSystem.IsWindows())
        {
            return string.Join(Path.PathSeparator, ForeignProgram.Find("dotnet.exe") is { } host ? Path.GetDirectoryName(host) : "",
                Environment.SystemDirectory);
        }

        var folder = Directory.CreateTempSubdirectory("actorcluster-path-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        foreach (var file in Programs.Select(ForeignProgram.Find).OfType<string>())
        {
            File.CreateSymbolicLink(Path.Combine(folder.FullName, Path.GetFileName(file)), Path.GetFullPath(file));
        }

        return folder.FullName;
    }
}

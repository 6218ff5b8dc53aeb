namespace ActorCluster.Server.Cli;

/// <summary>Finds a program as a shell does. .NET would first look beside this program, and then in the working directory.</summary>
internal static class ProgramPath
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>The name itself if a shell would not find it.</summary>
    public static string Of(string name)
    {
        var folders = name.Contains('/') ? [""] : Environment.GetEnvironmentVariable("PATH")?.Split(Path.PathSeparator) ?? [];
        return folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(IsProgram) is { } found ? Path.GetFullPath(found) : name;
    }

    private static bool IsProgram(string file) =>
        !OperatingSystem.IsWindows() && File.Exists(file) && (File.ResolveLinkTarget(Path.GetFullPath(file), true)?.Exists ?? true)
        && (File.GetUnixFileMode(file) & Executable) != 0;
}

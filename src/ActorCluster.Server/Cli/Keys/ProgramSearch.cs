namespace ActorCluster.Server.Cli.Keys;

/// <summary>
/// Finds a program as a shell does. .NET would first look beside this program and in the working directory, and on Windows it tries only
/// the extension <c>.exe</c>.
/// </summary>
/// <param name="folders">The folders of <c>PATH</c>.</param>
/// <param name="extensions">Those of Windows' <c>PATHEXT</c>; null where a file's mode makes it a program.</param>
internal sealed class ProgramSearch(IReadOnlyList<string> folders, IReadOnlyList<string>? extensions)
{
    private const string DefaultExtensions = ".COM;.EXE;.BAT;.CMD";
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static ProgramSearch OfEnvironment()
    {
        var path = Environment.GetEnvironmentVariable("PATH");
        return OperatingSystem.IsWindows()
            ? OnWindows(path ?? "", Environment.GetEnvironmentVariable("PATHEXT") ?? DefaultExtensions)
            : new(path?.Split(Path.PathSeparator) ?? [], extensions: null);
    }

    public static ProgramSearch OnWindows(string path, string extensions) => new(
        [.. path.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(folder => folder.Trim('"'))],
        extensions.Split(';', StringSplitOptions.RemoveEmptyEntries));

    /// <returns>The name itself if a shell would not find it.</returns>
    public string PathOf(string name)
    {
        var files = from folder in Path.GetFileName(name) == name ? folders : [""]
                    from file in FileNamesOf(name)
                    select Path.Combine(folder, file);
        return files.FirstOrDefault(IsProgram) is { } found ? Path.GetFullPath(found) : name;
    }

    /// <summary>On Windows, <c>npm</c> means <c>npm.cmd</c>, and not the shell script <c>npm</c> beside it.</summary>
    private IEnumerable<string> FileNamesOf(string name) =>
        extensions is null || extensions.Contains(Path.GetExtension(name), StringComparer.OrdinalIgnoreCase)
            ? [name]
            : extensions.Select(extension => name + extension);

    private bool IsProgram(string file) => File.Exists(file) && (extensions is not null || HasExecutableMode(file));

    private static bool HasExecutableMode(string file) =>
        !OperatingSystem.IsWindows() && (File.ResolveLinkTarget(Path.GetFullPath(file), true)?.Exists ?? true)
        && (File.GetUnixFileMode(file) & Executable) != 0;
}

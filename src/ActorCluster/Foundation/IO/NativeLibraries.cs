using Microsoft.Data.Sqlite;

namespace ActorCluster.IO;

/// <summary>Explains why a native library does not load.</summary>
internal static class NativeLibraries
{
    /// <summary>Why SQLite cannot be used in this process; null if it can.</summary>
    public static string? SqliteProblem()
    {
        try
        {
            using var connection = new SqliteConnection();
            _ = connection.ServerVersion;
            return null;
        }
        catch (Exception cause) when (IsLoadFailure(cause.GetBaseException()))
        {
            return Explain("e_sqlite3", cause.GetBaseException());
        }
    }

    public static bool IsLoadFailure(Exception cause) =>
        cause is DllNotFoundException or BadImageFormatException or EntryPointNotFoundException;

    /// <summary>
    /// On Unix, .NET's message has a line of advice, and then the loader's error for each path that was tried. Most of those paths do not
    /// exist, and only the other lines give the reason.
    /// </summary>
    public static string Explain(string library, Exception failure)
    {
        var lines = failure.Message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var attempts = lines.Length > 1 ? lines[1..] : lines;
        var reason = attempts.FirstOrDefault(line => !IsAbsent(line))
            ?? attempts.LastOrDefault(line => line.Contains($"{AppContext.BaseDirectory}lib{library}.", StringComparison.Ordinal))
            ?? attempts[0];
        var requirement = OperatingSystem.IsLinux() ? "; on Linux it needs glibc 2.34 or later, or musl" : "";
        return $"the native library {library} cannot be loaded ({reason}){requirement}";

        bool IsAbsent(string line) => line.Split(": ") is [var file, .., var error]
            && Path.GetFileName(file).Contains(library, StringComparison.Ordinal)
            && error.StartsWith("No such file", StringComparison.Ordinal);
    }
}

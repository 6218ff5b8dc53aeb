namespace ActorCluster.Server.Terminal;

/// <summary>Writes a path into a command that people copy into their shell.</summary>
internal static class ShellWord
{
    public static string Of(string text) =>
        text.All(each => char.IsLetterOrDigit(each) || "/._-:".Contains(each) || each == Path.DirectorySeparatorChar) ? text
        : OperatingSystem.IsWindows() ? $"\"{text}\""
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}

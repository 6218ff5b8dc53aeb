using System.Text.Unicode;

namespace ActorCluster.Server.Cli;

/// <summary>Arguments as the system hands them over: bytes, which .NET reads as UTF-8. It puts U+FFFD in place of others, and what they were is lost.</summary>
internal static class ArgumentTexts
{
    private const char Replacement = '\uFFFD';
    private const string OwnBytes = "/proc/self/cmdline"; // On Linux.
    private const int LongestShown = 40;

    /// <summary>The beginning of a user's text, for an error message.</summary>
    public static string Shown(string text) => PlainText.OneLine(text.Length > LongestShown ? $"{text[..LongestShown]}…" : text);

    /// <exception cref="FormatException">An argument has lost letters; says which, and the way out.</exception>
    public static void Check(IReadOnlyList<string> arguments)
    {
        // Windows has no bytes there, and U+FFFD itself can be meant.
        if (arguments.FirstOrDefault(argument => argument.Contains(Replacement)) is not { } broken
            || OperatingSystem.IsWindows()
            || (File.Exists(OwnBytes) && Utf8.IsValid(File.ReadAllBytes(OwnBytes))))
        {
            return;
        }

        throw new FormatException(
            $"the argument '{Shown(broken)}' is not UTF-8: it seems to be in an older encoding, such as Latin-1. Convert it, for example with 'iconv -f latin1 -t utf-8 FILE', "
            + "and hand it over on standard input or in a file where the command takes one");
    }
}

using System.CommandLine;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>Asks a person at a terminal before data is lost. A script is never asked.</summary>
internal static class Confirmation
{
    public static Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Do not ask for confirmation at a terminal" };

    public static bool IsNeeded(ParseResult parsed) => Stdio.IsInputTerminal && Stdio.IsOutputTerminal && !parsed.GetValue(Yes);

    /// <exception cref="FormatException">The person has typed something other than the space's name.</exception>
    public static void Require(string space, params IEnumerable<string> consequences)
    {
        foreach (var line in consequences)
        {
            Stdio.Out.WriteLine(PlainText.OneLine(line));
        }

        Stdio.Out.Write("Type the space's name to go on: ");
        if (Console.ReadLine()?.Trim() != space)
        {
            throw new FormatException($"not confirmed: space {space} is unchanged");
        }
    }
}

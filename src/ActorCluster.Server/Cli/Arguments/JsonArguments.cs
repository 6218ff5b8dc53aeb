using System.Text;
using System.Text.Json;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>Arguments that are JSON.</summary>
internal static class JsonArguments
{
    /// <returns>Null if the argument is not given.</returns>
    /// <exception cref="FormatException">It is not JSON.</exception>
    public static JsonElement? Parse(string? text, string what)
    {
        try
        {
            return text is null ? null : JsonElement.Parse(Encoding.UTF8.GetBytes(text));
        }
        catch (JsonException cause)
        {
            var problem = JsonText.ProblemIn(Encoding.UTF8.GetBytes(text!)) ?? JsonText.ProblemOf(cause);
            throw new FormatException($"{what} is not JSON: {problem}");
        }
    }
}

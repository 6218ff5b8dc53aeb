using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.Tests.Duties;

/// <summary>What a user would say that a request does. Data is refused when room runs out, and bulk data sooner.</summary>
internal enum Effect
{
    Given,
    Reads,
    Acts,
    Writes,
    Data,
    Bulk,
}

/// <summary>A line of routes.txt, which explains its parts.</summary>
internal sealed record RouteCase(Effect Effect, string Expectation, string Way, string Needs, string Body)
{
    private static readonly RouteCase[] Lines =
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Duties", "routes.txt"))
            .Where(line => line is not ("" or ['#', ..])).Select(Parse),
    ];

    public static IReadOnlyList<RouteCase> Given { get; } = [.. Lines.Where(line => line.Effect == Effect.Given)];

    public static IReadOnlyList<RouteCase> All { get; } = [.. Lines.Where(line => line.Effect != Effect.Given)];

    /// <summary>The name of its route in the route table.</summary>
    public string Name => Regex.Replace(Way.Split('?')[0], "=[^}]*", "");

    /// <summary>The gRPC method, or the HTTP method and the URL's path and query.</summary>
    public string Request => Regex.Replace(Way, @"\{(?:\w+=)?(.*?)\}", "$1");

    /// <summary>The status with which the rules reject it; 0 if it succeeds.</summary>
    public int Status => Expectation.Length <= 3 && int.TryParse(Expectation, CultureInfo.InvariantCulture, out var status) ? status : 0;

    public string Shows => Status == 0 ? Expectation : "";

    /// <param name="body">JSON with bare names, 'texts', &lt;bytes&gt; and $variables.</param>
    /// <param name="valueOf">Gives a variable's value.</param>
    public static string ToJson(string body, Func<string, string> valueOf)
    {
        var quoted = Regex.Replace(body, @"(?<=[{,])(\w+):", "'$1':");
        var encoded = Regex.Replace(
            quoted, "<(.*?)>", bytes => $"'{Convert.ToBase64String(Encoding.UTF8.GetBytes(bytes.Groups[1].Value))}'");
        return Regex.Replace(encoded, @"\$(\w+)", variable => valueOf(variable.Groups[1].Value)).Replace('\'', '"');
    }

    private static RouteCase Parse(string line)
    {
        var parts = line.Split('|', StringSplitOptions.TrimEntries);
        var effect = parts[0].Split(' ', 2);
        return new(
            Enum.Parse<Effect>(effect[0], ignoreCase: true), effect.ElementAtOrDefault(1) ?? "", parts[1],
            parts.ElementAtOrDefault(2) ?? "", parts.ElementAtOrDefault(3) ?? "{}");
    }
}

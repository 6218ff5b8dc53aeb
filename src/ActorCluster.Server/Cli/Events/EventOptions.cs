using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Core.Events;

namespace ActorCluster.Server.Cli.Events;

/// <summary>The options that the commands for topics and groups share. A wrong value is a <see cref="FormatException"/>.</summary>
internal static partial class EventOptions
{
    public const string Starts = "first, last, now, an offset, or a time like 2030-01-31T12:00:00Z";

    private static readonly Dictionary<string, long> Sizes = new(StringComparer.OrdinalIgnoreCase)
    {
        [""] = 1,
        ["B"] = 1,
        ["kB"] = 1000,
        ["MB"] = 1_000_000,
        ["GB"] = 1_000_000_000,
        ["TB"] = 1_000_000_000_000,
        ["KiB"] = 1L << 10,
        ["MiB"] = 1L << 20,
        ["GiB"] = 1L << 30,
        ["TiB"] = 1L << 40,
    };

    public static Argument<string> Topic { get; } = new("topic") { Description = "The topic" };

    public static Option<string?> Text(string name, string description) => new(name) { Description = description };

    public static Argument<string?> OptionalArgument(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    public static long? Milliseconds(this ParseResult parsed, Option<string?> option) => Amount(
        parsed, option, text => (long?)DurationText.Parse(text)?.TotalMilliseconds, "a time like 500ms, 30s, 15m, 12h or 7d");

    public static long? Size(this ParseResult parsed, Option<string?> option) =>
        Amount(parsed, option, Bytes, "a size like 500MB or 10GiB");

    public static TopicStart Start(string name, string? text) =>
        text is null ? TopicStart.First
        : StartAt.Parse(text) is null ? throw new FormatException($"{name}: give {Starts}, not '{PlainText.OneLine(text)}'")
        : new TopicStart(text);

    private static long? Amount(ParseResult parsed, Option<string?> option, Func<string, long?> parse, string example) =>
        parsed.GetValue(option) switch
        {
            null => null,
            "0" => 0,
            var text => parse(text) ?? throw new FormatException($"{option.Name}: give {example}, not '{PlainText.OneLine(text)}'"),
        };

    private static long? Bytes(string text) =>
        SizePattern().Match(text) is { Success: true } match && Sizes.TryGetValue(match.Groups[2].Value, out var factor)
        && decimal.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * factor is <= long.MaxValue and var bytes
            ? (long)Math.Ceiling(bytes)
            : null;

    [GeneratedRegex(@"^\s*([0-9]{1,15}(?:\.[0-9]{1,6})?)\s*([A-Za-z]*)\s*$")]
    private static partial Regex SizePattern();
}

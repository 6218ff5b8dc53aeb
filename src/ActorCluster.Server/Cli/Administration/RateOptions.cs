using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Server.Cli.Events;

namespace ActorCluster.Server.Cli.Administration;

/// <summary>The options that set a space's rate limit.</summary>
internal static class RateOptions
{
    public static Option<long?> Writes { get; } = new("--writes-per-second") { Description = "Its rate limit; 0 for none" };

    public static Option<string?> Bytes { get; } = EventOptions.Text("--bytes-per-second", "Its rate limit, like 10MiB; 0 for none");

    /// <summary>Null if neither option is given.</summary>
    public static SpaceRateLimit? LimitIn(ParseResult parsed) => SpaceRateLimit.OrNull(parsed.GetValue(Writes), parsed.Size(Bytes));
}

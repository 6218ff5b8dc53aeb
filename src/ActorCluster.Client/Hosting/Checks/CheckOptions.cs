using System.Globalization;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>The arguments after <c>check</c>.</summary>
internal sealed record CheckOptions
{
    /// <summary>A connection string; null for the host's own client.</summary>
    public string? Cluster { get; init; }

    /// <summary>How many streams, events or instances each part reads; null for all.</summary>
    public int? Sample { get; init; }

    public string? JsonPath { get; init; }

    public bool FailsOnChange { get; init; }

    /// <exception cref="FormatException">An argument is unknown, or lacks its value.</exception>
    public static CheckOptions Parse(string[] args) => args switch
    {
        [] => new(),
        ["--cluster", var connection, .. var rest] => Parse(rest) with { Cluster = connection },
        ["--json", var path, .. var rest] when !path.StartsWith("--", StringComparison.Ordinal) => Parse(rest) with { JsonPath = path },
        ["--sample", var text, .. var rest] when int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count > 0 =>
            Parse(rest) with { Sample = count },

        // The host's configuration takes the argument after an option for its value, so a setting there would be lost.
        ["--fail-on-change", .. var rest] when rest is not [var next, ..] || !IsSetting(next) => Parse(rest) with { FailsOnChange = true },
        [var setting, .. var rest] when IsSetting(setting) => Parse(rest),
        _ => throw new FormatException(
            $"cannot use '{args[0]}' here. Write: check [--SECTION:KEY=VALUE ...] [--cluster CONNECTION] [--sample COUNT] [--json FILE] "
            + "[--fail-on-change]"),
    };

    private static bool IsSetting(string argument) => argument.Split('=') is [var name, _, ..] && name.Contains(':');
}

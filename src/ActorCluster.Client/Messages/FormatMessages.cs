namespace ActorCluster.Client.Messages;

/// <summary>Asks the members to agree on the log format of a service's release.</summary>
/// <param name="Service">The service, for the audit trail.</param>
/// <param name="Format">The minor number of its packages' version.</param>
internal sealed record FormatRequest(string Service, int Format);

/// <summary>The log format of a cluster. A release opens the formats up to its minor number.</summary>
/// <param name="Format">The data needs no later format.</param>
/// <param name="Latest">The latest format that the responding node knows.</param>
/// <param name="HeldBy">The members whose settings hold the format.</param>
/// <param name="WaitsFor">The members that do not know the latest format, or have never said that they do.</param>
internal sealed record FormatStatus(int Format, int Latest, string[] HeldBy, string[] WaitsFor)
{
    public const string Path = "/v1/format";

    /// <summary>The earliest release that is promised to open the data, such as 0.12.</summary>
    public string EarliestRelease => ReleaseOf(Format);

    /// <summary>Ends a refusal.</summary>
    internal string Hold => $"the setting hold-log-format of {string.Join(", ", HeldBy)} holds the data at format {Format}";

    public static string ReleaseOf(int format) => $"0.{format}";

    /// <summary>One sentence for an operator.</summary>
    public string Describe()
    {
        if (Format >= Latest)
        {
            return $"The data has log format {Format}, and cannot return to a release before {EarliestRelease}.";
        }

        var held = HeldBy.Length > 0 ? $" It is held there by {string.Join(", ", HeldBy)}." : "";
        return $"The data has log format {Format}, and can return to release {EarliestRelease}.{held}";
    }
}

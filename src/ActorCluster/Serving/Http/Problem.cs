using System.Text.Json.Serialization;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorCluster.Http;

/// <summary>A failure on a route that older clients call, unless the request accepts a <see cref="Problem"/>.</summary>
internal sealed record PlainError(string Error, string Code);

/// <summary>A failure as problem details (RFC 9457), with two members of our own.</summary>
/// <param name="Error">What happened, and what to do.</param>
/// <param name="Code">A stable word.</param>
/// <param name="Status">The answer's status.</param>
internal sealed record Problem(string Error, string Code, int Status)
{
    public const string MediaType = "application/problem+json";

    public string Type => "about:blank";

    public string Title => ReasonPhrases.GetReasonPhrase(Status);

    public string Detail => Error;

    /// <summary>Where retention has removed what was asked for: the first offset there is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FirstOffset { get; init; }
}

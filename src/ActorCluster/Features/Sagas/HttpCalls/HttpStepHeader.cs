using System.Text.RegularExpressions;

namespace ActorCluster.Sagas;

/// <summary>The headers that a definition gives to a call.</summary>
internal static partial class HttpStepHeader
{
    /// <summary>By this header services know a repeated call.</summary>
    public const string IdempotencyKey = "Idempotency-Key";

    private const string ContentLength = "Content-Length";
    private const string ContentType = "Content-Type";

    public static bool IsIdempotencyKey(string name) => name.Equals(IdempotencyKey, StringComparison.OrdinalIgnoreCase);

    public static bool IsContentType(string name) => name.Equals(ContentType, StringComparison.OrdinalIgnoreCase);

    /// <summary>Why there can be no header of this name; null where there can.</summary>
    public static string? NameProblem(string name) =>
        !Name().IsMatch(name) ? $"'{name}' is no name of a header"
        : name.Equals(ContentLength, StringComparison.OrdinalIgnoreCase) ? "the body says how long it is"
        : null;

    /// <summary>
    /// Why a header cannot have this value; null where it can. After a line break the rest would be another header, and services refuse a
    /// request with other control characters.
    /// </summary>
    public static string? ValueProblem(string value) =>
        value.FirstOrDefault(IsForbidden, ' ') is var found && IsForbidden(found)
            ? $"a header cannot hold '{PlainText.OneLine(value)}': it has {(found is '\r' or '\n' ? "a line break" : "a control character")}"
            : null;

    /// <summary>Adds a header where it belongs: to the request, or to its content.</summary>
    public static void Add(HttpRequestMessage message, string name, string value)
    {
        if (message.Headers.TryAddWithoutValidation(name, value) || NameProblem(name) is not null)
        {
            return;
        }

        message.Content ??= new ByteArrayContent([]);
        if (IsContentType(name))
        {
            message.Content.Headers.ContentType = null;
        }

        message.Content.Headers.TryAddWithoutValidation(name, value);
    }

    private static bool IsForbidden(char each) => each is (< ' ' and not '\t') or '\x7F';

    [GeneratedRegex(@"^[!#$%&'*+\-.^_`|~0-9A-Za-z]+\z")]
    private static partial Regex Name();
}

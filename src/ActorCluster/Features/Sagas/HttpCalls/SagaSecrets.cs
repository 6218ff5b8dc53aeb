using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Settings;

namespace ActorCluster.Sagas.HttpCalls;

/// <summary>
/// Fills <c>{secrets.NAME}</c> in the headers of calls. Only the node's settings say where a secret is read and to which URLs it may be
/// sent: whoever sends a definition can neither name a file or a variable, nor have a secret sent to a server of their own.
/// </summary>
internal sealed partial class SagaSecrets(IReadOnlyDictionary<string, SecretSource> secrets)
{
    /// <summary>Fewer letters are likely to be chance, and tell little.</summary>
    private const int ShortestPart = 4;

    public static readonly SagaSecrets None = new(new Dictionary<string, SecretSource>());

    [GeneratedRegex(@"\{secrets\.([^{}]+)\}")]
    public static partial Regex Placeholder();

    /// <summary>An answer without the secrets that its service has repeated, as they are or escaped for JSON or a URL.</summary>
    public static string Hide(string text, IReadOnlyList<UsedSecret> used) => used
        .Select(secret => secret.Value)
        .OrderByDescending(value => value.Length)
        .Aggregate(text, (hidden, value) => Regex.Replace(hidden, string.Concat(value.EnumerateRunes().Select(FormsOf)), "***"));

    /// <summary>A text that was cut, without the beginning of a secret at its end.</summary>
    public static string HideAtEnd(string text, IReadOnlyList<UsedSecret> used) => used.Aggregate(text, (hidden, secret) =>
        Enumerable.Range(1, secret.Value.Length).LastOrDefault(length => hidden.AsSpan().EndsWith(secret.Value.AsSpan(0, length)))
            is >= ShortestPart and var part
            ? hidden[..^part] + "***"
            : hidden);

    /// <summary>Why a call cannot have its secrets, as far as that is known before the first step; null if it can.</summary>
    public string? Problem(HttpStepCall call, string? input)
    {
        foreach (var (header, template) in call.Request.Headers)
        {
            foreach (Match match in Placeholder().Matches(template))
            {
                var url = input is null || SagaTemplate.UsesOutputs(call.Request.Url)
                    ? null
                    : new Uri(SagaTemplate.FillKnownUrl(call.Request.Url, input, "1"));
                if (Refusal(match.Groups[1].Value, call.Request, url) is { } refusal)
                {
                    return $"{call.Place}.headers.{header}: {refusal}";
                }
            }
        }

        return null;
    }

    /// <summary>Fills a header. Secrets are looked for in the definition's text alone, never in the values that are filled in.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing, or a secret must not go to this URL.</exception>
    /// <exception cref="SecretUnavailableException">This node cannot read a secret now.</exception>
    public string Fill(HttpStepRequest request, string header, Uri url, SagaStepContext context, List<UsedSecret> used)
    {
        // Texts and the names of secrets, in turn.
        var parts = Placeholder().Split(request.Headers[header]);
        return string.Concat(parts.Select((part, at) => at % 2 == 0 ? FillPart(part) : Use(part)));

        string FillPart(string part) =>
            HttpStepHeader.IsIdempotencyKey(header) ? SagaTemplate.FillIdentity(part, context) : SagaTemplate.FillText(part, context);

        string Use(string name)
        {
            if (Refusal(name, request, url) is { } refusal)
            {
                throw secrets.ContainsKey(name) ? SagaStepFailedException.Uncallable(refusal) : new SecretUnavailableException(refusal);
            }

            used.Add(new UsedSecret(header, secrets[name], Read(name, secrets[name])));
            return used[^1].Value;
        }
    }

    /// <summary>A pattern for one character. Libraries differ in which ones they escape, and in the case of the digits.</summary>
    private static string FormsOf(Rune sign)
    {
        var plain = sign.ToString();
        if (sign.IsAscii && Rune.IsLetterOrDigit(sign))
        {
            return plain;
        }

        var json = string.Concat(plain.Select(unit => $@"\\u{(int)unit:x4}"));
        var url = string.Concat(Encoding.UTF8.GetBytes(plain).Select(octet => $"%{octet:x2}"));
        var special = plain switch
        {
            " " => @"|\+",
            "\t" => @"|\\t",
            _ => "",
        };
        return $@"(?:(?i:{json}|{url})|\\?{Regex.Escape(plain)}{special})";
    }

    private static string Read(string name, SecretSource secret)
    {
        try
        {
            return secret.Read() is { Length: > 0 } text && HttpStepHeader.ValueProblem(text) is null
                ? text
                : throw new SecretUnavailableException($"secret '{name}' is not set at this node, or is not one line of text");
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new SecretUnavailableException($"secret '{name}' cannot be read at this node: {cause.Message}");
        }
    }

    private string? Refusal(string name, HttpStepRequest request, Uri? url) => secrets.GetValueOrDefault(name) switch
    {
        null => $"there is no secret '{name}' under actorcluster.sagas.secrets",
        _ when request.Method == HttpMethod.Trace || request.Headers.Keys.Contains("Host", StringComparer.OrdinalIgnoreCase) =>
            $"secret '{name}' cannot be sent with TRACE or with a Host header",
        var secret when url is not null && !secret.Allows(url) => $"secret '{name}' may be sent only to {string.Join(", ", secret.Urls)}",
        _ => null,
    };
}

/// <summary>A secret in a header of one call.</summary>
internal sealed class UsedSecret(string header, SecretSource secret, string value)
{
    public string Header => header;

    public SecretSource Secret => secret;

    public string Value => value;
}

/// <summary>No call was made, because a secret cannot be read. It is tried again.</summary>
internal sealed class SecretUnavailableException(string message) : Exception(message);

using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Settings;

namespace ActorCluster.Events.Webhooks;

/// <summary>The keys that sign the requests of web hooks. Of a secret in the node's settings, the log has only the name.</summary>
internal sealed partial class WebhookSecrets(IReadOnlyDictionary<string, SecretSource> sources)
{
    /// <summary>Why this node cannot sign for a web hook with a valid URL; null if its settings allow that.</summary>
    public Rejection? Check(Webhook hook) => hook.SecretName() is not { } name ? null : sources.GetValueOrDefault(name) switch
    {
        null => new(RejectionReason.Invalid, $"there is no secret '{PlainText.OneLine(name)}' under actorcluster.events.secrets"),
        var source when !source.Allows(new Uri(hook.Url)) =>
            new(RejectionReason.Invalid, $"secret '{name}' may be used only for {string.Join(", ", source.Urls)}"),
        _ => null,
    };

    /// <summary>A mistyped name would become a secret that anyone can guess.</summary>
    public static Rejection? CheckSpelling(Webhook hook) =>
        hook.SecretName() is null && LikeAName().IsMatch(hook.Secret)
            ? new(RejectionReason.Invalid, "the secret looks like the name of one in the settings: write exactly {secrets.NAME}")
            : null;

    /// <exception cref="UnavailableException">The web hook names a secret that this node does not have now.</exception>
    public byte[][] KeysOf(Webhook hook)
    {
        if (hook.SecretName() is not { } name)
        {
            return Decode(hook.Secret);
        }

        // Another node, with other settings, may have accepted the group.
        if (Check(hook) is { } rejection)
        {
            throw new UnavailableException(rejection.Message);
        }

        try
        {
            return Decode(sources[name].Read() ?? "") is [{ Length: > 0 }, ..] keys
                ? keys
                : throw new UnavailableException($"secret '{name}' is not set at this node");
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new UnavailableException($"secret '{name}' cannot be read at this node: {cause.Message}");
        }
    }

    /// <summary>Without the prefix, earlier releases took a secret as text, but the standard's libraries take it as base64.</summary>
    private static byte[][] Decode(string secret) => secret.StartsWith(Webhook.SecretPrefix, StringComparison.Ordinal)
        ? [Convert.FromBase64String(secret[Webhook.SecretPrefix.Length..])]
        : Base64.IsValid(secret, out var length) && length > 0 ? [Encoding.UTF8.GetBytes(secret), Convert.FromBase64String(secret)]
        : [Encoding.UTF8.GetBytes(secret)];

    [GeneratedRegex(@"^[\s$]*\{[{\s]*secrets?\.", RegexOptions.IgnoreCase)]
    private static partial Regex LikeAName();

    internal sealed class UnavailableException(string message) : Exception(message);
}

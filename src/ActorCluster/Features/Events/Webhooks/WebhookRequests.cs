using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Events;

namespace ActorCluster.Events.Webhooks;

/// <summary>The request that carries one event to a web hook, signed in the scheme of Standard Webhooks.</summary>
internal static class WebhookRequests
{
    public static Rejection? Check(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "" }
        ? null
        : new(RejectionReason.Invalid, "a web hook's URL must begin with http:// or https:// and a host, without a user or password");

    public static HttpRequestMessage Of(WebhookGroup group, DeliveredEvent each, byte[][] keys, DateTimeOffset now, string idPrefix)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(body, EventJson.Writing))
        {
            if (group.Webhook.CloudEvents)
            {
                CloudEventJson.Write(writer, group.Topic, each.Event);
            }
            else
            {
                EventJson.Write(writer, each.Event, each.Delivery);
            }
        }

        var published = each.Event.AtUnixMs > group.ReusesOffsetsAfterUnixMs ? $"@{each.Event.AtUnixMs}" : "";
        var id = $"{idPrefix}{group.Topic}/{group.Group}{published}/{each.Event.Offset}";
        var timestamp = now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var request = new HttpRequestMessage(HttpMethod.Post, group.Webhook.Url);
        request.Content = new ReadOnlyMemoryContent(body.WrittenMemory);
        request.Content.Headers.ContentType = new(group.Webhook.CloudEvents ? CloudEventJson.MediaType : "application/json");
        request.Headers.Add("User-Agent", "ActorCluster"); // Firewalls often refuse a request without one.
        request.Headers.Add("webhook-id", id);
        request.Headers.Add("webhook-timestamp", timestamp);
        request.Headers.Add("webhook-signature", string.Join(' ', keys.Select(key => Sign(key, $"{id}.{timestamp}.", body.WrittenSpan))));
        if (each.Event.Trace is { } trace)
        {
            request.Headers.Add("traceparent", trace.Parent);
        }

        if (each.Event.Trace is { State: { Length: > 0 } state })
        {
            request.Headers.Add("tracestate", state);
        }

        return request;
    }

    private static string Sign(byte[] key, string prefix, ReadOnlySpan<byte> body)
    {
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        hmac.AppendData(Encoding.UTF8.GetBytes(prefix));
        hmac.AppendData(body);
        return $"v1,{Convert.ToBase64String(hmac.GetHashAndReset())}";
    }
}

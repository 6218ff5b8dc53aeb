using System.Net;
using ActorCluster.Core.Events;

namespace ActorCluster.Events.Webhooks;

/// <summary>
/// Posts signed events. A secret that can be text or base64 gives two signatures, as Standard Webhooks allows. A receiver written for an
/// earlier release may compare the whole header with the first one, so the poster learns which form the receiver accepts.
/// </summary>
internal sealed class WebhookPoster(HttpClient http, WebhookSecrets secrets, TimeProvider time, string keyPrefix)
{
    private volatile Accepted? _accepted;

    public async Task<HttpResponseMessage> PostAsync(WebhookGroup group, DeliveredEvent each, CancellationToken cancellationToken)
    {
        var keys = secrets.KeysOf(group.Webhook);
        bool? takesBoth = _accepted is { } accepted && accepted.Webhook == group.Webhook ? accepted.HasBoth : null;
        if (keys.Length == 1 || takesBoth == true)
        {
            return await SendAsync(keys);
        }

        // Deliveries alternate, for receivers that refuse a signature with an unusual status.
        var sendsBoth = int.IsOddInteger(each.Delivery) == (takesBoth is null);
        var first = await SendAsync(sendsBoth ? keys : keys[..1]);
        if (first.StatusCode is not (HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
        {
            return first;
        }

        first.Dispose();
        return await SendAsync(sendsBoth ? keys[..1] : keys);

        async Task<HttpResponseMessage> SendAsync(byte[][] signing)
        {
            using var request = WebhookRequests.Of(group, each, signing, time.GetUtcNow(), keyPrefix);
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            if (response.IsSuccessStatusCode && keys.Length > 1)
            {
                _accepted = new(group.Webhook, signing.Length > 1);
            }

            return response;
        }
    }

    private sealed record Accepted(Webhook Webhook, bool HasBoth);
}

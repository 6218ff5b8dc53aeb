using System.Net;
using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>
/// The member of a group with a web hook: it posts each event, and settles it by the answer. Events of different keys are posted at the
/// same time. An event that is not sent, because the breaker is open or the secret is missing, has not used an attempt.
/// </summary>
internal sealed class WebhookSender(GroupCalls calls, HttpClient http, ICallGuard guard, WebhookGroup group)
{
    private const int MaxRequests = 16;

    /// <summary>The sender holds an event this much longer than its request may take, to settle it.</summary>
    private const long SettleWithinMs = 10_000;

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BreakerPause = TimeSpan.FromSeconds(1);

    public static string BreakerOf(WebhookGroup group) => $"webhook:{group.Topic}:{group.Group}";

    /// <summary>Ends only by an exception: when it is stopped, the group is deleted or moved, or the node stops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task> requests = [];
        try
        {
            for (var isFirst = true; ; isFirst = false)
            {
                while (requests.Count == MaxRequests || requests.Exists(request => request.IsCompleted))
                {
                    var ended = await Task.WhenAny(requests);
                    requests.Remove(ended);
                    await ended;
                }

                var receive = new ReceiveEvents(group.Topic, group.Group, Webhook.Member, MaxRequests - requests.Count)
                {
                    RedeliverAfterMs = Math.Min(group.TimeoutMs + SettleWithinMs, EventRules.MaxRedeliverAfterMs),
                    OnePerKey = true,
                    Rejoin = isFirst,
                    CreateAt = null,
                };
                var received = await calls.RepeatAsync(_ => calls.ReceiveAsync(receive, Wait, ending.Token), ending.Token);
                requests.AddRange(received.Events.Select(each => DeliverAsync(each, received.Generation, ending.Token)));
            }
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    private async Task DeliverAsync(DeliveredEvent each, long generation, CancellationToken cancellationToken)
    {
        var settle = new SettleEvents(group.Topic, group.Group, Webhook.Member, generation, Settlement.Refuse, [each.Event.Offset.Value]);
        try
        {
            var refusal = await guard.CallUnlimitedAsync(BreakerOf(group), token => PostAsync(each, token), cancellationToken);
            settle = refusal is null ? settle with { Outcome = Settlement.Acknowledge } : settle with { Reason = refusal };
        }
        catch (ServiceDownException down)
        {
            var delayMs = (long)Math.Min(down.RetryAfter?.TotalMilliseconds ?? 0, EventRules.MaxRedeliverAfterMs);
            settle = settle with { Reason = down.Message, DelayMs = delayMs > 0 ? delayMs : null };
        }
        catch (Exception cause) when (cause is BreakerOpenException or WebhookSecrets.UnavailableException)
        {
            // The event keeps its place meanwhile, so the sender does not run through the whole topic.
            await Task.Delay(BreakerPause, calls.Time, cancellationToken);
            settle = settle with { Outcome = Settlement.Release };
        }

        await calls.RepeatAsync(_ => calls.ChangeAsync(settle, cancellationToken), cancellationToken);
    }

    /// <returns>Why the service refuses this event; null if it has taken it.</returns>
    /// <exception cref="ServiceDownException">The failure counts for the breaker.</exception>
    private async Task<string?> PostAsync(DeliveredEvent each, CancellationToken cancellationToken)
    {
        if (WebhookRequests.Check(group.Webhook.Url) is { } rejection)
        {
            throw new ServiceDownException(rejection.Message);
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(group.TimeoutMs), calls.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        using var request = WebhookRequests.Of(group, each, calls.Secrets.KeyOf(group.Webhook), calls.Time.GetUtcNow());
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            var (status, retry) = ($"HTTP {(int)response.StatusCode}", response.Headers.RetryAfter);
            return response.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests
                ? throw new ServiceDownException(status) { RetryAfter = retry?.Delta ?? (retry?.Date - calls.Time.GetUtcNow()) }
                : response.IsSuccessStatusCode ? null : status;
        }
        catch (HttpRequestException failure)
        {
            throw new ServiceDownException(failure.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ServiceDownException($"no answer within {group.TimeoutMs} ms");
        }
    }

    private sealed class ServiceDownException(string message) : Exception(message)
    {
        public TimeSpan? RetryAfter { get; init; }
    }
}

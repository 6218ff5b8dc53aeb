using System.Net;
using ActorCluster.Client.Values;
using ActorCluster.Core.Events;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events.Webhooks;

/// <summary>
/// The member of a group with a web hook: it posts each event, and settles it by the answer. Events of different keys are posted at the
/// same time. An event that is not sent, because the breaker is open or the secret is missing, has not used an attempt.
/// </summary>
/// <param name="calls">Reaches the group.</param>
/// <param name="shared">The connections and memory of all webhooks.</param>
/// <param name="guard">Has the web hook's breaker.</param>
/// <param name="first">The group as it is at the start. The sender follows its changes.</param>
internal sealed class WebhookSender(GroupCalls calls, WebhookResources shared, ICallGuard guard, WebhookGroup first)
{
    private const int MaxRequests = 16;
    private const string Gone = "HTTP 410";

    /// <summary>The sender holds an event this much longer than its request may take, to settle it.</summary>
    private const long SettleWithinMs = 10_000;

    /// <summary>In an outage each trial adds a failed event. With a pause that grows too, they cost the log a fixed rate.</summary>
    private const long PauseOfFailureMs = 100;

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BreakerPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(2);

    private readonly List<Task> _requests = [];
    private readonly WebhookPause _pause = new(calls, shared.Troubles);
    private readonly WebhookPoster _poster = new(shared.Http, calls.Secrets, calls.Time, shared.KeyPrefix);
    private long _generation;
    private int _failuresInARow;
    private int _largeBatches;

    /// <summary>What events that were given back for lack of memory need, and then that memory.</summary>
    private long _missingBytes;
    private MemoryBudget.Claim? _room;

    public static string BreakerOf(WebhookGroup group) => $"webhook:{group.Topic}:{group.Group}";

    /// <summary>Ends when the web hook is removed; by an exception when it is stopped, the group is deleted, or the node stops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            for (var group = first; group is not null;)
            {
                await EndRequestsAsync(left: MaxRequests - 1);
                _room?.Dispose();
                await _pause.WaitAsync(group, _generation, ending.Token);
                await WaitForRoomAsync(ending.Token);
                group = await TakeAsync(group, ending.Token);
            }
        }
        finally
        {
            _room?.Dispose();
            await ending.CancelAsync();
            await LeaveAsync();
            shared.Troubles.Forget(first);
        }
    }

    /// <summary>A web hook that hangs leaves half of the memory to the others.</summary>
    private async Task WaitForRoomAsync(CancellationToken cancellationToken)
    {
        while (shared.Memory.IsHalfUsed && Volatile.Read(ref _largeBatches) > 0 && _requests.Count > 0)
        {
            await EndRequestsAsync(left: _requests.Count - 1);
        }

        _room = _missingBytes > 0 ? await shared.Memory.TakeAsync(_missingBytes, abort: null, cancellationToken) : null;
        _missingBytes = 0;
    }

    /// <summary>Waits for events and begins their requests.</summary>
    /// <returns>The group as it is now; null if it has no web hook any more.</returns>
    private async Task<WebhookGroup?> TakeAsync(WebhookGroup group, CancellationToken cancellationToken)
    {
        var receive = new ReceiveEvents(group.Topic, group.Group, Webhook.Member, MaxRequests - _requests.Count)
        {
            RedeliverAfterMs = Math.Min(group.TimeoutMs + SettleWithinMs, EventRules.MaxRedeliverAfterMs),
            OnePerKey = true,
            CreateAt = null,
        };
        var wait = _room is null ? Wait : TimeSpan.Zero;
        var received = await calls.RepeatAsync(mayBeDone => ReceiveAsync(receive, wait, mayBeDone, cancellationToken), cancellationToken);
        var isOvertaking = received.Generation != _generation && _requests.Count > 0;
        if (_generation != 0 && received.Generation != _generation)
        {
            // A seek may have passed the events that were refused.
            shared.Troubles.Forget(group);
        }

        if (_generation == 0 && group == first)
        {
            await _pause.RecoverAsync(group, received.Generation, cancellationToken);
        }

        _generation = received.Generation;

        // This node has applied the delivery, and so every change of the group that came before these events.
        var current = await calls.RepeatAsync(_ => CurrentAsync(cancellationToken), cancellationToken);
        if (current == group && !isOvertaking && !_pause.IsActive(group, _generation) && TryBegin(group, received, cancellationToken))
        {
            return group;
        }

        if (received.Events.Count > 0)
        {
            var release = Release(_generation, [.. received.Events.Select(each => each.Event.Offset.Value)]);
            await SettleAsync(_ => calls.ChangeAsync(release, cancellationToken), cancellationToken);
        }

        // After a seek the group no longer knows which keys have a request under way.
        await EndRequestsAsync(left: isOvertaking && current is not null ? 0 : MaxRequests);
        return current;
    }

    /// <summary>A lost answer may have held events that were never posted. Leaving gives them back without using an attempt.</summary>
    private async Task<Received> ReceiveAsync(ReceiveEvents receive, TimeSpan wait, bool isAnswerLost, CancellationToken cancellationToken)
    {
        if (isAnswerLost)
        {
            await EndRequestsAsync(left: 0);
            await calls.ChangeAsync(new LeaveGroup(first.Topic, first.Group, Webhook.Member, _generation), cancellationToken);
            _generation = 0;
        }

        return await calls.ReceiveAsync(receive with { Rejoin = _generation == 0 }, wait, cancellationToken);
    }

    private async Task<WebhookGroup?> CurrentAsync(CancellationToken cancellationToken) =>
        (await calls.AskAsync<WebhookResult>(new WebhookQuery(first.Topic, first.Group), Consistency.Local, cancellationToken)).Group;

    /// <summary>Waits until no more than so many requests are under way.</summary>
    private async Task EndRequestsAsync(int left)
    {
        while (_requests.Count > left || _requests.Exists(request => request.IsCompleted))
        {
            var ended = await Task.WhenAny(_requests);
            _requests.Remove(ended);
            await ended;
        }
    }

    /// <returns>False if the events have no room in memory.</returns>
    private bool TryBegin(WebhookGroup group, Received received, CancellationToken cancellationToken)
    {
        var bytes = received.Events.Select(each => EventJson.BytesInTransfer(each.Event) + each.Event.Data.Length)
            .Where(size => size > MemoryBudget.SmallBytes).Sum();
        if (bytes > 0 && (_room ??= shared.Memory.TryTake(bytes, abort: null))?.TryGrow(bytes) != true)
        {
            _missingBytes = bytes;
            return false;
        }

        List<Task> requests = [.. received.Events.Select(each => DeliverAsync(group, each, received.Generation, cancellationToken))];
        _requests.AddRange(requests);
        if (_room is { } room)
        {
            _room = null;
            ReleaseAfterAsync(room, bytes > 0 ? requests : []).Observe("the release of a webhook's memory");
        }

        return true;
    }

    /// <summary>The failures of the requests are seen where they are awaited one by one.</summary>
    private async Task ReleaseAfterAsync(MemoryBudget.Claim room, List<Task> requests)
    {
        Interlocked.Increment(ref _largeBatches);
        await Task.WhenAll(requests.Select(request => Task.WhenAny(request)));
        room.Dispose();
        Interlocked.Decrement(ref _largeBatches);
    }

    private async Task DeliverAsync(WebhookGroup group, DeliveredEvent each, long generation, CancellationToken cancellationToken)
    {
        var settle = Release(generation, [each.Event.Offset.Value]);
        try
        {
            var refusal = await guard.CallUnlimitedAsync(
                BreakerOf(group), token => PostWithFaultsAsync(group, each, token), cancellationToken);
            Volatile.Write(ref _failuresInARow, 0);
            if (refusal == Gone)
            {
                _pause.Extend(group, generation, WebhookPause.Gone);
            }
            else
            {
                settle = settle with { Outcome = refusal is null ? Settlement.Acknowledge : Settlement.Refuse, Reason = refusal ?? "" };
                shared.Troubles.Answered(group, refusal);
            }
        }
        catch (ServiceDownException down)
        {
            var delayMs = (long)Math.Min(down.RetryAfter?.TotalMilliseconds ?? 0, EventRules.MaxRedeliverAfterMs);
            var reason = WebhookTroubles.ReasonOf(down.Message, TimeSpan.FromMilliseconds(delayMs));
            settle = settle with { Outcome = Settlement.Refuse, Reason = reason, DelayMs = delayMs > 0 ? delayMs : null };
            Interlocked.Increment(ref _failuresInARow);
            if (delayMs > 0 && down.Status is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable)
            {
                _pause.Extend(group, generation, calls.Time.GetUtcNow().AddMilliseconds(delayMs));
            }
        }
        catch (BreakerOpenException open) when (open.State == Breakers.BreakerState.Open && each.Delivery > 1)
        {
            // This event may be the cause. It comes back after the breaker's next trial, which an untried event gets if there is one.
            var afterTrial = open.RetryAt - calls.Time.GetUtcNow() + (2 * BreakerPause);
            var delayMs = (long)afterTrial.TotalMilliseconds + (Volatile.Read(ref _failuresInARow) * PauseOfFailureMs);
            settle = settle with { DelayMs = Math.Clamp(delayMs, 0, EventRules.MaxRedeliverAfterMs) };
        }
        catch (Exception cause) when (cause is BreakerOpenException or WebhookSecrets.UnavailableException)
        {
            // The event keeps its place meanwhile, so the sender does not run through the whole topic.
            await Task.Delay(BreakerPause, calls.Time, cancellationToken);
        }

        await SettleAsync(
            mayBeDone => mayBeDone && settle.Outcome == Settlement.Refuse
                ? calls.RefuseAsync(settle, [each.Delivery], cancellationToken)
                : calls.ChangeAsync(settle, cancellationToken),
            cancellationToken);
    }

    private SettleEvents Release(long generation, long[] offsets) =>
        new(first.Topic, first.Group, Webhook.Member, generation, Settlement.Release, offsets);

    private async Task SettleAsync(Func<bool, Task<TopicChanged>> settle, CancellationToken cancellationToken)
    {
        try
        {
            await calls.RepeatAsync(settle, cancellationToken);
        }
        catch (CommandFailedException failure) when (failure.Code == Code.Conflict)
        {
            // The group has taken the events back, and hands them out again if they are still to be done.
        }
    }

    /// <summary>Gives back what it holds, at no cost of attempts. A generation spares the sender of the next leader.</summary>
    private async Task LeaveAsync()
    {
        using var patience = new CancellationTokenSource(LeaveWithin, calls.Time);
        try
        {
            var isRemoved = await CurrentAsync(patience.Token) is null;
            if (isRemoved || _generation > 0)
            {
                var leave = new LeaveGroup(first.Topic, first.Group, Webhook.Member, isRemoved ? 0 : _generation);
                await calls.ChangeAsync(leave, patience.Token);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or CommandFailedException or ReadUnavailableException)
        {
            // The group is gone, or takes the events back when the next sender joins or their time is over.
        }
    }

    /// <summary>Posts once, unless a test's fault mode repeats the delivery.</summary>
    private Task<string?> PostWithFaultsAsync(WebhookGroup group, DeliveredEvent each, CancellationToken cancellationToken)
    {
        var delivery = each.Delivery;
        return calls.Faults is { } faults
            ? faults.RunAsync(
                new($"webhook of group {group.Group}", delivery),
                _ => PostAsync(group, each with { Delivery = delivery++ }, cancellationToken),
                cancellationToken)
            : PostAsync(group, each, cancellationToken);
    }

    /// <returns>Why the service refuses this event; null if it has taken it.</returns>
    /// <exception cref="ServiceDownException">The failure counts for the breaker.</exception>
    private async Task<string?> PostAsync(WebhookGroup group, DeliveredEvent each, CancellationToken cancellationToken)
    {
        if (WebhookRequests.Check(group.Webhook.Url) is { } rejection)
        {
            throw new ServiceDownException(rejection.Message);
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(group.TimeoutMs), calls.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            using var response = await _poster.PostAsync(group, each, either.Token);
            var (status, retry) = ($"HTTP {(int)response.StatusCode}", response.Headers.RetryAfter);
            var retryAfter = retry?.Delta ?? (retry?.Date - calls.Time.GetUtcNow());
            return response.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests
                ? throw new ServiceDownException(status) { Status = response.StatusCode, RetryAfter = retryAfter }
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
        public HttpStatusCode? Status { get; init; }

        public TimeSpan? RetryAfter { get; init; }
    }
}

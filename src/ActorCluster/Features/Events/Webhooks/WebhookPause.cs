using ActorCluster.Core.Events;

namespace ActorCluster.Events.Webhooks;

/// <summary>
/// The time in which an endpoint wants no requests: until its Retry-After, or for ever after 410. A pause belongs to one configuration
/// and one generation of the sender, so a change of the webhook or a seek ends it. Thread-safe.
/// </summary>
internal sealed class WebhookPause(GroupCalls calls, WebhookTroubles troubles)
{
    public static readonly DateTimeOffset Gone = DateTimeOffset.MaxValue;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private (WebhookGroup? Group, long Generation) _owner;
    private DateTimeOffset _until;

    /// <summary>Ignores a late response to an earlier configuration or generation.</summary>
    public void Extend(WebhookGroup group, long generation, DateTimeOffset until)
    {
        lock (_gate)
        {
            _until = _owner == (group, generation) && until > _until ? until : _until;
        }
    }

    public bool IsActive(WebhookGroup group, long generation) => Follow(group, generation) > calls.Time.GetUtcNow();

    /// <summary>Continues a long pause that an earlier leader has logged.</summary>
    public async Task RecoverAsync(WebhookGroup group, long generation, CancellationToken cancellationToken)
    {
        // The copy spares most senders the query, but may be from before a seek.
        if (EndIn(troubles.Pauses) is not null
            && EndIn((await AskAsync<TopicDuties>(new TopicDutiesQuery(), cancellationToken)).Pauses) is { } until)
        {
            Follow(group, generation);
            Extend(group, generation, until);
        }

        DateTimeOffset? EndIn(IEnumerable<(string Topic, string Group, FailingEvent Event)> pauses) =>
            pauses.Where(each => each.Topic == group.Topic && each.Group == group.Group).Max(each => each.Event.RetryAt);
    }

    /// <summary>Waits for the end of the pause, without writing to the log.</summary>
    public async Task WaitAsync(WebhookGroup group, long generation, CancellationToken cancellationToken)
    {
        while (Follow(group, generation) is var until && until - calls.Time.GetUtcNow() is { Ticks: > 0 } left)
        {
            troubles.SetGone(group, until == Gone);
            var delayMs = Math.Ceiling(Math.Min(left.TotalMilliseconds, CheckInterval.TotalMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs), calls.Time, cancellationToken);
            var current = await AskAsync<WebhookResult>(new WebhookQuery(group.Topic, group.Group), cancellationToken);
            var member = await AskAsync<ReceiveDue>(new ReceiveDueQuery(group.Topic, group.Group, Webhook.Member), cancellationToken);
            if (current.Group != group || member.Generation != generation)
            {
                troubles.SetGone(group, false);
                return;
            }
        }
    }

    /// <summary>Makes this configuration and generation the current ones, and returns the end of their pause.</summary>
    private DateTimeOffset Follow(WebhookGroup group, long generation)
    {
        lock (_gate)
        {
            _until = _owner == (group, generation) ? _until : default;
            _owner = (group, generation);
            return _until;
        }
    }

    private Task<T> AskAsync<T>(EventQuery query, CancellationToken cancellationToken)
        where T : Core.QueryResult =>
        calls.RepeatAsync(_ => calls.AskAsync<T>(query, Consistency.Local, cancellationToken), cancellationToken);
}

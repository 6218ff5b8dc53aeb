using ActorCluster.Background;
using ActorCluster.Core.Events;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events.Webhooks;

/// <summary>Runs a <see cref="WebhookSender"/> for each group with a webhook. A group never has two: they would be one member.</summary>
internal sealed class WebhookSenders(BackgroundRunner runner, GroupCalls calls, WebhookResources shared, ICallGuard guard)
{
    private TaskGroup<(string Topic, string Group)>? _senders;
    private IReadOnlyList<WebhookGroup> _groups = [];

    public void Follow(TopicDuties duties, CancellationToken term)
    {
        if (runner.HoldsWork)
        {
            duties = duties with { Webhooks = [], Pauses = [] };
        }

        shared.Troubles.Pauses = duties.Pauses;
        foreach (var changed in _groups.Except(duties.Webhooks))
        {
            guard.Forget(WebhookSender.BreakerOf(changed));
        }

        _groups = duties.Webhooks;
        _senders ??= new(runner, Declare);
        _senders.Follow([.. _groups.Select(each => (each.Topic, each.Group))], term);
    }

    private BackgroundTask Declare((string Topic, string Group) name) =>
        new("the webhook's sender", TaskRole.Leader, cancellation => SendAsync(new WebhookQuery(name.Topic, name.Group), cancellation))
        {
            Subject = $"of group {name.Group} of topic {name.Topic}",
            RecoversAfter = TimeSpan.FromSeconds(10),
        };

    private async Task<NextRun> SendAsync(WebhookQuery query, CancellationToken cancellation)
    {
        if ((await calls.AskAsync<WebhookResult>(query, Consistency.Local, cancellation)).Group is { } group)
        {
            try
            {
                await new WebhookSender(calls, shared, guard, group).RunAsync(cancellation);
            }
            catch (Exception end) when (cancellation.IsCancellationRequested || end is CommandFailedException { Code: Code.NotFound })
            {
                // The sender is no longer wanted, and neither is its breaker.
            }

            guard.Forget(WebhookSender.BreakerOf(group));
        }

        // The webhook may be back before Follow has seen it gone.
        return NextRun.After(TimeSpan.FromSeconds(1));
    }
}

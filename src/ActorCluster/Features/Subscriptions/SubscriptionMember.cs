using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Access;
using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Subscriptions;

/// <summary>The member of a subscription's group: it receives events, and hands each batch to the workflows in one entry.</summary>
/// <param name="replica">The replicated state.</param>
/// <param name="calls">Reaches the groups.</param>
/// <param name="checkPayload">Rejects a payload that is too large for a workflow.</param>
/// <param name="auth">The current users and roles.</param>
internal sealed class SubscriptionMember(IReplica replica, GroupCalls calls, Func<string, string?, Rejection?> checkPayload, AuthView auth)
{
    private const int MaxEvents = 256;

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WhileFull = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(string Topic, string Group), string> _heldUp = [];

    public IEnumerable<string> Warnings(bool withCauses) => _heldUp.Select(each => withCauses
        ? $"the subscription of group {each.Key.Group} of topic {each.Key.Topic} waits for room: {each.Value}"
        : "a subscription waits for room").Distinct();

    /// <summary>Has the leader run a member for each subscription.</summary>
    public void Start(BackgroundRunner runner)
    {
        var members = new TaskGroup<(string Topic, string Group)>(runner, Declare);
        var task = runner.Add(new("the reading of subscriptions", TaskRole.Leader, async cancellation =>
        {
            var found = await calls.AskAsync<FoundSubscriptions>(new SubscriptionsQuery(), Consistency.Local, cancellation);
            members.Follow([.. found.Subscriptions.Select(each => (each.Topic, each.Group))], cancellation);
            return NextRun.WhenWoken;
        }));
        runner.On<SubscriptionsTouched>(_ => task.Wake());
    }

    private BackgroundTask Declare((string Topic, string Group) name) =>
        new("the subscription", TaskRole.Leader, async cancellation =>
        {
            await RunAsync(name.Topic, name.Group, cancellation);

            // The subscription may be back before the other task has seen it gone.
            return NextRun.After(TimeSpan.FromSeconds(1));
        })
        {
            Subject = $"of group {name.Group} of topic {name.Topic}",
            RecoversAfter = TimeSpan.FromSeconds(10),
        };

    /// <summary>Runs until the subscription or its group is deleted. It follows the subscription's changes.</summary>
    private async Task RunAsync(string topic, string group, CancellationToken cancellation)
    {
        var receive = new ReceiveEvents(topic, group, Subscription.Member, MaxEvents) { CreateAt = null };
        try
        {
            // Rejoining takes over at once what an earlier leader, or a receive without an answer, has left held.
            for (var isFirst = true; ; isFirst = false)
            {
                var received = await calls.RepeatAsync(
                    mayBeDone => calls.ReceiveAsync(receive with { Rejoin = isFirst || mayBeDone }, Wait, cancellation), cancellation);
                var found = await calls.AskAsync<FoundSubscriptions>(new SubscriptionQuery(topic, group), Consistency.Local, cancellation);
                if (found.Subscriptions is not [var current])
                {
                    return;
                }

                await DeliverAsync(current, received, cancellation);
                _heldUp.TryRemove((topic, group), out _);
            }
        }
        catch (CommandFailedException gone) when (gone.Code == Code.NotFound)
        {
            await ExecuteAsync(new DeleteSubscription(topic, group, IsOrphan: true), cancellation);
        }
        finally
        {
            _heldUp.TryRemove((topic, group), out _);
        }
    }

    private Task DeliverAsync(Subscription subscription, Received received, CancellationToken cancellation)
    {
        var (users, (topic, group, _, workflow)) = (auth.Current.State, subscription);
        var denied = OwnerRights.Problem(users, subscription.Owner, KeyAccess.Read, $"+topics/{topic}")
            ?? OwnerRights.Problem(users, subscription.Owner, KeyAccess.Write, $"+workflows/{workflow}");
        var events = received.Events.Select(each => EffectOf(subscription, each.Event, denied));
        return received.Events.Count == 0
            ? Task.CompletedTask
            : SubmitAsync(new DeliverEvents(topic, group, received.Generation, workflow, [.. events]), cancellation);
    }

    private EventEffect EffectOf(Subscription subscription, Event source, string? denied)
    {
        var offset = source.Offset.Value;
        if (subscription.EventType.Length > 0 && subscription.EventType != source.Type)
        {
            return new(offset, null);
        }

        var data = source.Data.IsEmpty ? null : Encoding.UTF8.GetString(source.Data.Span);
        var isJson = data is null || (System.Text.Unicode.Utf8.IsValid(source.Data.Span) && JsonText.IsJson(source.Data.Span));
        if ((denied ?? (isJson ? checkPayload("the event's data", data)?.Message : "the event's data is not JSON")) is { } problem)
        {
            return new(offset, null, problem);
        }

        return new(offset, subscription.Action == SubscriptionAction.Signal
            ? new RaiseWorkflowEvent(source.Key, subscription.SignalName.Length > 0 ? subscription.SignalName : source.Type, data)
            : new StartWorkflow(subscription.IsKeyId ? source.Key : subscription.IdAt(offset), subscription.Workflow, data)
            {
                Version = subscription.Version.Length > 0 ? subscription.Version : null,
                Trace = source.Trace is { } trace ? new(trace.Parent, trace.State) : null,
                Replaces = WorkflowStatuses.None,
            });
    }

    /// <summary>Splits a batch that is too large for one entry. While the cluster is full, it receives nothing more.</summary>
    private async Task SubmitAsync(DeliverEvents batch, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await calls.RepeatAsync(_ => ExecuteAsync(batch, cancellation), cancellation);
                return;
            }
            catch (CommandFailedException full) when (full.Code == Code.NoSpace)
            {
                _heldUp[(batch.Topic, batch.Group)] = full.Message;
                await Task.Delay(WhileFull, calls.Time, cancellation);
            }
            catch (CommandFailedException large) when (large.Code == Code.TooLarge && batch.Events is [{ Effect: not null } only])
            {
                batch = batch with { Events = [new(only.Offset, null, large.Message)] };
            }
            catch (CommandFailedException large) when (large.Code == Code.TooLarge && batch.Events.Count > 1)
            {
                await SubmitAsync(batch with { Events = [.. batch.Events.Take(batch.Events.Count / 2)] }, cancellation);
                batch = batch with { Events = [.. batch.Events.Skip(batch.Events.Count / 2)] };
            }
        }
    }

    private async Task<Machine.Wire.Answer> ExecuteAsync(SubscriptionOperation operation, CancellationToken cancellation)
    {
        var command = CommandBytes.Of(calls.Time.GetUtcNow(), SubscriptionKinds.ToWire(operation));
        return (await replica.ExecuteAsync(command, cancellation)).EnsureSuccess();
    }
}

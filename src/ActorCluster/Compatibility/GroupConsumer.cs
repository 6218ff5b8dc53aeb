using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;

namespace ActorCluster.Events;

/// <summary>
/// One member of a consumer group, in a program that runs a node. It fetches under one name, so that it gets the same events again until
/// they are acknowledged: what fails can be repeated.
/// </summary>
internal sealed class GroupConsumer(
    TopicService topics, EventSettings settings, TimeProvider time, string topic, string group, string member)
{
    private readonly Client.ExclusiveRules _rules = new(settings.RedeliverAfter, time);

    public Client.ValueSerializer Values { get; init; } = Client.ValueSerializer.Default;

    public async IAsyncEnumerable<ConsumedEvent> ConsumeAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                foreach (var next in await FetchAsync(cancellationToken))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return new ConsumedEvent(next, this);
                }
            }
        }
        finally
        {
            await ReleaseAsync();
        }
    }

    public async Task AcknowledgeAsync(Offset offset, CancellationToken cancellationToken)
    {
        try
        {
            var answer =
                await RepeatAsync(() => topics.AcknowledgeAsync(topic, group, member, offset, cancellationToken), cancellationToken);
            _rules.Acknowledged(answer.Results[0].Acknowledged.Position);
        }
        catch (CommandFailedException lost) when (lost.Code == Failure.Types.Code.Conflict)
        {
            _rules.Lose();
            throw;
        }
    }

    private async Task<IEnumerable<Wire.Event>> FetchAsync(CancellationToken cancellationToken)
    {
        var answer = await _rules.Track(RepeatAsync(
            () => topics.FetchAsync(topic, group, member, settings.MaxFetchEvents, Client.BatchRules.Wait, null, cancellationToken),
            cancellationToken));
        if (_rules.Take(answer.Results[0].Fetched.Events, each => each.Offset) is { } offered)
        {
            return offered;
        }

        await Task.Delay(Client.ExclusiveRules.RedeliveryPause, time, cancellationToken);
        return [];
    }

    /// <summary>Lets other members have what this one was handed and has not done: it fetches that again for a moment only.</summary>
    private async Task ReleaseAsync()
    {
        if (!(_rules.HoldsEvents || _rules.MayHoldEvents) || topics.IsStopped)
        {
            return;
        }

        using var patience = new CancellationTokenSource(Client.BatchRules.LeaveWithin, time);
        try
        {
            var query = new GroupQuery(topic, group) { WithExistence = true };
            if (_rules.HoldsEvents
                || await topics.Calls.AskAsync<GroupResult>(query, Consistency.Linearizable, patience.Token) is { Exists: true })
            {
                await topics.FetchAsync(topic, group, member, maxEvents: 1, TimeSpan.Zero, TimeSpan.FromMilliseconds(1), patience.Token);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ReadUnavailableException)
        {
            // They are handed out again after the time that the settings say.
        }
    }

    /// <summary>Goes on where a leader is lost, or too much is asked of the cluster for a while.</summary>
    private Task<Answer> RepeatAsync(Func<Task<Answer>> call, CancellationToken cancellationToken) => topics.Calls.RepeatAsync(
        async mayBeDone =>
        {
            await (mayBeDone ? topics.Calls.CatchUpAsync(topic, cancellationToken) : Task.CompletedTask);
            return (await call()).EnsureSuccess();
        },
        cancellationToken);
}

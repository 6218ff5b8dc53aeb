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
    Topics topics, Signals signals, EventSettings settings, TimeProvider time, string topic, string group, string member)
{
    private static readonly TimeSpan RedeliveryPause = TimeSpan.FromSeconds(1);

    private long _fetched;
    private long _acknowledged;

    public async IAsyncEnumerable<ConsumedEvent> ConsumeAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var handedOut = 0L;
        try
        {
            while (true)
            {
                var events = await FetchAsync(cancellationToken);
                var began = time.GetTimestamp();
                if (events is [var first, ..] && first.Offset <= handedOut)
                {
                    // The pause uses up the time for which events are held, so they are fetched anew.
                    await Task.Delay(RedeliveryPause, time, cancellationToken);
                    handedOut = 0;
                    continue;
                }

                foreach (var next in events)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return new ConsumedEvent(next, this);
                    handedOut = next.Offset;
                    if (time.GetElapsedTime(began) > settings.RedeliverAfter / 2)
                    {
                        break; // The others may soon be another member's: fetching them again keeps them.
                    }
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
            await RepeatAsync(() => topics.AcknowledgeAsync(topic, group, member, offset, cancellationToken), cancellationToken);
        }
        catch (CommandFailedException lost) when (lost.Code == Failure.Types.Code.Conflict)
        {
            _fetched = 0; // There is nothing to release, and a fetch would make a deleted group again.
            throw;
        }

        _acknowledged = Math.Max(_acknowledged, offset.Value);
    }

    private async Task<IReadOnlyList<Wire.Event>> FetchAsync(CancellationToken cancellationToken)
    {
        var answer = await RepeatAsync(
            () => topics.FetchAsync(topic, group, member, settings.MaxFetchEvents, Client.BatchRules.Wait, null, cancellationToken),
            cancellationToken);
        var events = answer.Results[0].Fetched.Events;
        if (events is [var first, ..])
        {
            // After a seek these may be events that were acknowledged before.
            (_fetched, _acknowledged) = (events[^1].Offset, Math.Min(_acknowledged, first.Offset - 1));
        }

        return events;
    }

    /// <summary>Lets other members have what this one was handed and has not done: it fetches that again for a moment only.</summary>
    private async Task ReleaseAsync()
    {
        if (_acknowledged >= _fetched || signals.IsClosed)
        {
            return;
        }

        using var patience = new CancellationTokenSource(Client.BatchRules.LeaveWithin, time);
        try
        {
            await topics.FetchAsync(topic, group, member, maxEvents: 1, TimeSpan.Zero, TimeSpan.FromMilliseconds(1), patience.Token);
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

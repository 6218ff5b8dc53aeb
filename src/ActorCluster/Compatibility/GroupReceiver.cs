using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using BatchRules = ActorCluster.Client.BatchRules;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events;

/// <summary>A member that shares a group's events, in a program that runs a node.</summary>
internal sealed class GroupReceiver(GroupCalls calls, string topic, string group, string member, int maxEvents)
{
    public Client.ValueSerializer Values { get; init; } = Client.ValueSerializer.Default;

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ReceiveEvents(topic, group, member, maxEvents) { Rejoin = true };
        ReceivedEvent? current = null;
        try
        {
            for (; ; request = request with { Rejoin = false, CreateAt = null })
            {
                var received = await calls.RepeatAsync(
                    mayBeDone =>
                        calls.ReceiveAsync(mayBeDone ? request with { Rejoin = true } : request, BatchRules.Wait, cancellationToken),
                    cancellationToken);
                var batch = new Batch(calls, Values, request, received);
                foreach (var next in batch.Events())
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return current = next;
                    current = null;
                }

                await batch.ReleaseSkippedAsync(cancellationToken);
            }
        }
        finally
        {
            await LeaveAsync(cancellationToken.IsCancellationRequested ? null : current);
        }
    }

    /// <param name="current">The event at which the application left its loop, mostly by an exception: that is a failed attempt.</param>
    private async Task LeaveAsync(ReceivedEvent? current)
    {
        try
        {
            using var patience = new CancellationTokenSource(BatchRules.LeaveWithin, calls.Time);
            if (current is { Outcome: null })
            {
                await current.RefuseAsync(BatchRules.EndedReason, null, patience.Token);
            }

            await calls.ChangeAsync(new LeaveGroup(topic, group, member), patience.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or CommandFailedException or Akka.Actor.SchedulerException)
        {
            // The group dismisses the member when its time is over.
        }
    }

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupCalls calls, Client.ValueSerializer values, ReceiveEvents request, Received received)
    {
        private readonly BatchRules _rules = new(received.RedeliverAfterMs, calls.Time);

        public Client.ValueSerializer Values => values;

        public IEnumerable<ReceivedEvent> Events() => _rules.Offer(
            received.Events.Select(each => new ReceivedEvent(each, this)),
            each => (each.Offset.Value, each.Key, each.Outcome == Settlement.Acknowledge));

        public (TimeSpan Left, TimeSpan Whole) HoldOf(long offset) => _rules.HoldOf(offset);

        public void EnterLoop() => _rules.IsExtendedByLoop = true;

        public async Task ExtendAsync(long offset, TimeSpan? hold, CancellationToken cancellationToken)
        {
            var all = received.Events.Select(each => each.Event.Offset.Value);
            var settled = await _rules.ExtendAsync(
                all, offset, hold, (named, time) => SettleAsync(Settlement.Extend, named, "", time, cancellationToken), cancellationToken);
            if (settled.NotHeld.Contains(offset))
            {
                throw new CommandFailedException(new() { Code = Code.Conflict, Message = BatchRules.NotHeld(request.Member, offset) });
            }
        }

        public async Task<TopicChanged> SettleAsync(
            Settlement outcome, IReadOnlyList<long> offsets, string reason, TimeSpan? delay, CancellationToken cancellationToken)
        {
            var settle = new SettleEvents(request.Topic, request.Group, request.Member, received.Generation, outcome, offsets)
            {
                Reason = BatchRules.Shorten(reason),
                DelayMs = (long?)delay?.TotalMilliseconds,
            };
            try
            {
                return await calls.RepeatAsync(
                    _ => outcome == Settlement.Refuse
                        ? calls.RefuseAsync(settle, [.. offsets.Select(DeliveryOf)], cancellationToken)
                        : calls.ChangeAsync(settle, cancellationToken),
                    cancellationToken);
            }
            catch
            {
                _rules.Lose();
                throw;
            }
        }

        public async Task ReleaseSkippedAsync(CancellationToken cancellationToken)
        {
            try
            {
                if (_rules.Skipped.Count > 0)
                {
                    await SettleAsync(Settlement.Release, _rules.Skipped, "", null, cancellationToken);
                }
            }
            catch (CommandFailedException failure) when (failure.Code == Code.Conflict)
            {
                // The member is fenced: the group has taken them back already.
            }
        }

        private int DeliveryOf(long offset) => received.Events.First(each => each.Event.Offset.Value == offset).Delivery;
    }
}

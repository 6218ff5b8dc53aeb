using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events;

/// <summary>A member that shares a group's events, in a program that runs a node.</summary>
internal sealed class GroupReceiver(GroupCalls calls, string topic, string group, string member, int maxEvents)
{
    public const int DefaultMaxEvents = 100;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(2);

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ReceiveEvents(topic, group, member, maxEvents) { Rejoin = true };
        ReceivedEvent? current = null;
        try
        {
            for (; ; request = request with { Rejoin = false, CreateAt = null })
            {
                var received = await calls.RepeatAsync(
                    isRepeated => calls.ReceiveAsync(isRepeated ? request with { Rejoin = true } : request, Wait, cancellationToken),
                    cancellationToken);
                var batch = new Batch(calls, request, received);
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
        using var patience = new CancellationTokenSource(LeaveWithin, calls.Time);
        try
        {
            if (current is { Outcome: null })
            {
                await current.RefuseAsync("the member ended at this event", null, patience.Token);
            }

            await calls.ChangeAsync(new LeaveGroup(topic, group, member), patience.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or CommandFailedException)
        {
            // The group dismisses the member when its time is over.
        }
    }

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupCalls calls, ReceiveEvents request, Received received)
    {
        private readonly List<long> _skipped = [];
        private volatile bool _isLost;

        /// <summary>Leaves out events behind one of their key that is not acknowledged, and all once half of their time is over.</summary>
        public IEnumerable<ReceivedEvent> Events()
        {
            var began = calls.Time.GetTimestamp();
            Dictionary<string, ReceivedEvent> lastOfKey = [];
            foreach (var next in received.Events.Select(each => new ReceivedEvent(each, this)))
            {
                var isLate = lastOfKey.Count > 0 && calls.Time.GetElapsedTime(began).TotalMilliseconds > received.RedeliverAfterMs / 2;
                var waits = next.Key.Length > 0 && lastOfKey.GetValueOrDefault(next.Key) is { Outcome: not Settlement.Acknowledge };
                lastOfKey[next.Key] = next;
                if (_isLost || isLate || waits)
                {
                    _skipped.Add(next.Offset.Value);
                }
                else
                {
                    yield return next;
                }
            }
        }

        public long[] From(Offset first) =>
            [.. received.Events.Select(each => each.Event.Offset.Value).SkipWhile(each => each != first.Value)];

        public async Task SettleAsync(
            Settlement outcome, IReadOnlyList<long> offsets, string reason, TimeSpan? delay, CancellationToken cancellationToken)
        {
            var settle = new SettleEvents(request.Topic, request.Group, request.Member, received.Generation, outcome, offsets)
            {
                Reason = reason,
                DelayMs = (long?)delay?.TotalMilliseconds,
            };
            try
            {
                await calls.RepeatAsync(_ => calls.ChangeAsync(settle, cancellationToken), cancellationToken);
            }
            catch
            {
                _isLost = true;
                throw;
            }
        }

        public async Task ReleaseSkippedAsync(CancellationToken cancellationToken)
        {
            try
            {
                if (_skipped.Count > 0)
                {
                    await SettleAsync(Settlement.Release, _skipped, "", null, cancellationToken);
                }
            }
            catch (CommandFailedException failure) when (failure.Code == Code.Conflict)
            {
                // The member is fenced: the group has taken them back already.
            }
        }
    }
}

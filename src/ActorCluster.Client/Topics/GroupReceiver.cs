using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using ActorCluster.Client.Wire.Batching;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>The loop of a member that shares a group's events.</summary>
/// <param name="calls">The way to the group.</param>
/// <param name="time">Measures how long the member has held its events.</param>
/// <param name="room">How many events the member can take now; at least 1.</param>
internal sealed class GroupReceiver(IGroupCalls calls, TimeProvider time, Func<int> room)
{
    private const int MaxOffsetsInCall = 1000;

    private readonly Batcher<Acknowledgement> _acknowledgements = new(Batch.SendAllAsync) { KeepsContext = calls.KeepsContext };
    private volatile Exception? _unawaitedFailure;

    /// <summary>Called for each response, with whether its node knows a leader, and the member's generation.</summary>
    public Action<bool, long>? Answered { get; init; }

    /// <summary>Called when an acknowledgement in the background finds that the group has taken the events back.</summary>
    public Action? Lost { get; init; }

    /// <summary>The member's handlers outlast a failure of this loop, and it joins again. So it leaves only when it is canceled.</summary>
    public bool IsConcurrent { get; init; }

    /// <summary>When the loop ends, its unsettled events count neither as delivered nor as failed.</summary>
    public bool ReleasesOnLeave { get; init; }

    private IGroupCalls Calls => calls;

    private TimeProvider Time => time;

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        Batch? batch = null;
        ReceivedEvent? current = null;
        try
        {
            while (true)
            {
                // Waiting acknowledgements free their keys before the next request.
                _ = _acknowledgements.FlushAsync();
                var answer = await calls.ReceiveAsync(room(), isFirst: batch is null, cancellation).ConfigureAwait(Calls.KeepsContext);
                if (_unawaitedFailure is { } failure)
                {
                    ExceptionDispatchInfo.Throw(failure);
                }

                Answered?.Invoke(!answer.NoLeader, answer.Generation);
                batch = new Batch(this, answer);
                foreach (var next in batch.Events())
                {
                    cancellation.ThrowIfCancellationRequested();
                    yield return current = next;
                    current = null;
                }

                await batch.ReleaseSkippedAsync(cancellation).ConfigureAwait(Calls.KeepsContext);
            }
        }
        finally
        {
            if (ReleasesOnLeave ? batch is not null : !IsConcurrent || cancellation.IsCancellationRequested)
            {
                await LeaveAsync(batch, cancellation.IsCancellationRequested ? null : current).ConfigureAwait(Calls.KeepsContext);
            }
        }
    }

    /// <param name="last">The last response.</param>
    /// <param name="current">The event at which the application left its loop, mostly by an exception: that is a failed attempt.</param>
    private async Task LeaveAsync(Batch? last, ReceivedEvent? current)
    {
        using var timeout = new CancellationTokenSource(BatchRules.LeaveWithin);
        try
        {
            await _acknowledgements.FlushAsync().WaitAsync(timeout.Token).ConfigureAwait(Calls.KeepsContext);
            if (ReleasesOnLeave)
            {
                await last!.ReleaseUnsettledAsync(timeout.Token).ConfigureAwait(Calls.KeepsContext);
            }
            else if (current is { IsSettled: false })
            {
                await current.RefuseAsync(BatchRules.EndedReason, null, timeout.Token).ConfigureAwait(Calls.KeepsContext);
            }

            await calls.LeaveAsync(timeout.Token).ConfigureAwait(Calls.KeepsContext);
        }
        catch (Exception failure) when (failure is OperationCanceledException || calls.CodeOf(failure) is not null)
        {
            // The group dismisses the member when its time is over.
        }
    }

    /// <param name="Batch">The event's batch.</param>
    /// <param name="Offset">The event.</param>
    /// <param name="Call">Gets the ended call, whose result is the offsets that are not held; null if no caller waits.</param>
    internal readonly record struct Acknowledgement(Batch Batch, long Offset, TaskCompletionSource<Task<IReadOnlyList<long>>>? Call);

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupReceiver receiver, P.ReceiveResponse answer)
    {
        private readonly List<ReceivedEvent> _events = [];

        public BatchRules Rules { get; } = new(answer.RedeliverAfterMs, receiver.Time);

        public IGroupCalls Calls => receiver.Calls;

        public long Generation => answer.Generation;

        /// <summary>Null until the cluster has agreed on log format 9.</summary>
        public long? Epoch => answer.Epoch == 0 ? null : answer.Epoch;

        /// <summary>Joins the acknowledgements of each generation into one call.</summary>
        public static Task SendAllAsync(List<Acknowledgement> all)
        {
            var joined = all.GroupBy(each => each.Batch.Generation).SelectMany(generation => generation.Chunk(MaxOffsetsInCall));
            return Task.WhenAll(joined.Select(SendJoinedAsync));
        }

        public IEnumerable<ReceivedEvent> Events()
        {
            _events.AddRange(answer.Events.Select(wire => new ReceivedEvent(wire, this) { Values = Calls.Values }));
            return Rules.Offer(_events, each => (each.Offset, each.Key, each.IsAcknowledged));
        }

        /// <summary>Another response for the same member.</summary>
        public Batch With(P.ReceiveResponse later) => new(receiver, later);

        public P.Event WireOf(long offset) => answer.Events.First(each => each.Offset == offset);

        public async Task ExtendAsync(long offset, TimeSpan? hold, CancellationToken cancellation)
        {
            var all = answer.Events.Select(each => each.Offset);
            var notHeld = await Rules.ExtendAsync(all, offset, hold, SendAsync, cancellation).ConfigureAwait(Calls.KeepsContext);
            if (notHeld.Contains(offset))
            {
                throw Calls.NotHeld(offset);
            }

            Task<IReadOnlyList<long>> SendAsync(long[] offsets, TimeSpan? delay) =>
                SettleAsync(SettleVerb.Extend, offsets, null, delay, cancellation);
        }

        public void Acknowledge(long offset) => receiver._acknowledgements.Add(new(this, offset, Call: null));

        public async Task AcknowledgeAsync(long offset, CancellationToken cancellation)
        {
            try
            {
                cancellation.ThrowIfCancellationRequested();
                var call = new TaskCompletionSource<Task<IReadOnlyList<long>>>(TaskCreationOptions.RunContinuationsAsynchronously);
                _ = receiver._acknowledgements.Add(new(this, offset, call));
                var request = await call.Task.WaitAsync(cancellation).ConfigureAwait(Calls.KeepsContext);
                if ((await request.ConfigureAwait(Calls.KeepsContext)).Contains(offset))
                {
                    throw Calls.NotHeld(offset);
                }
            }
            catch
            {
                Rules.Lose();
                throw;
            }
        }

        /// <returns>The offsets that the member does not hold.</returns>
        public async Task<IReadOnlyList<long>> SettleAsync(
            SettleVerb verb, IReadOnlyList<long> offsets, string? reason, TimeSpan? delay, CancellationToken cancellation)
        {
            try
            {
                int[]? deliveries = verb == SettleVerb.Refuse ? [.. offsets.Select(offset => WireOf(offset).Delivery)] : null;
                var settle = new SettleRequest(verb, Generation, offsets, reason, (long?)delay?.TotalMilliseconds, deliveries);
                return await Calls.SettleAsync(settle, cancellation).ConfigureAwait(Calls.KeepsContext);
            }
            catch
            {
                Rules.Lose();
                throw;
            }
        }

        public Task ReleaseSkippedAsync(CancellationToken cancellation) => ReleaseAsync(Rules.Skipped, cancellation);

        public Task ReleaseUnsettledAsync(CancellationToken cancellation) =>
            ReleaseAsync([.. _events.Where(each => !each.IsSettled).Select(each => each.Offset)], cancellation);

        /// <summary>No caller can cancel the call, because several share it.</summary>
        private static async Task SendJoinedAsync(Acknowledgement[] joined)
        {
            var first = joined[0].Batch;
            var call = first.SettleAsync(SettleVerb.Complete, [.. joined.Select(each => each.Offset)], null, null, CancellationToken.None);
            await Task.WhenAny(call).ConfigureAwait(first.Calls.KeepsContext);
            Array.ForEach(joined, each => each.Call?.SetResult(call));
            foreach (var batch in joined.Where(each => each.Call is null).Select(each => each.Batch).Distinct())
            {
                await batch.WatchAsync(call).ConfigureAwait(first.Calls.KeepsContext);
            }
        }

        private async Task ReleaseAsync(IReadOnlyList<long> offsets, CancellationToken cancellation)
        {
            try
            {
                if (offsets.Count > 0)
                {
                    await SettleAsync(SettleVerb.Release, offsets, null, null, cancellation).ConfigureAwait(Calls.KeepsContext);
                }
            }
            catch (Exception failure) when (Calls.CodeOf(failure) == ErrorCodes.Conflict)
            {
                // The member is fenced: the group has taken them back already.
            }
        }

        /// <summary>A lost event comes again. Any other failure ends the member's loop at its next response.</summary>
        private async Task WatchAsync(Task<IReadOnlyList<long>> request)
        {
            try
            {
                if ((await request.ConfigureAwait(Calls.KeepsContext)).Count > 0)
                {
                    Rules.Lose();
                }
            }
            catch (Exception failure) when (Calls.CodeOf(failure) == ErrorCodes.Conflict)
            {
                Rules.Lose();
                receiver.Lost?.Invoke();
            }
            catch (Exception failure)
            {
                Rules.Lose();
                receiver._unawaitedFailure ??= failure;
            }
        }
    }
}

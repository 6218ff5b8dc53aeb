using System.Diagnostics;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>
/// One call whose <see cref="Attempts"/> end at a deadline. Each attempt gets only a part of the time, so a node that is frozen or cut off
/// cannot use up all of it.
/// </summary>
/// <param name="calls">The cluster. Its <see cref="ClusterCalls.RetryFor"/> must not end before the deadline.</param>
/// <param name="repetition">A read or an idempotent write.</param>
/// <param name="timeout">From now to the deadline.</param>
/// <param name="wait">How long a node may hold the request on purpose. An attempt may take this much longer.</param>
internal sealed class DeadlineCall(ClusterCalls calls, Repetition repetition, TimeSpan timeout, TimeSpan wait)
{
    /// <summary>A silent node is left after this time, or after a quarter of the call's time.</summary>
    public static readonly TimeSpan FirstAttemptTimeout = TimeSpan.FromSeconds(3);

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(10, 500);

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly HashSet<string> _reasons = [];
    private TimeSpan _attemptTimeout = Min(FirstAttemptTimeout, timeout / 4);
    private bool _mayBeDone;

    private TimeSpan Left => timeout - Min(timeout, Stopwatch.GetElapsedTime(_began));

    /// <param name="attempt">Makes the call once.</param>
    /// <param name="closed">The actor system that owns the calls has ended.</param>
    /// <exception cref="ActorClusterException">The call was refused, its time is up, or its owner has ended.</exception>
    public async Task<T> RunAsync<T>(Func<NodeCalls, CancellationToken, Task<T>> attempt, CancellationToken closed)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(closed);
        try
        {
            return await new Attempts(calls, repetition) { Pauses = Pauses }
                .RunAsync(node => AttemptAsync(attempt, node, over), over.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var message = closed.IsCancellationRequested
                ? "the actor system has ended"
                : $"ActorCluster gave no answer in {Math.Max(0, timeout.TotalSeconds):0.#} s: {string.Join("; ", _reasons.Take(5))}";
            throw _mayBeDone ? new OutcomeUnknownException(message) : new ActorClusterException(ErrorCodes.Unavailable, message);
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private async Task<T> AttemptAsync<T>(Func<NodeCalls, CancellationToken, Task<T>> attempt, NodeCalls node, CancellationTokenSource over)
    {
        if (Left <= TimeSpan.Zero || over.IsCancellationRequested)
        {
            throw new OperationCanceledException();
        }

        over.CancelAfter(Timeout.InfiniteTimeSpan);
        using var limit = new CancellationTokenSource(Min(_attemptTimeout, Left) + wait);
        try
        {
            return await attempt(node, limit.Token).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is OperationCanceledException or ObjectDisposedException or IOException
            or CallFailedException and ({ IsWorthRepeating: true } or { MayBeDone: true } or { Code: ErrorCodes.Unavailable }))
        {
            var failure = cause as CallFailedException
                ?? CallFailedException.Lost($"{node.Endpoint} has not answered: does it reach a majority?");
            _reasons.Add(failure.Message);
            _mayBeDone |= failure.MayBeDone && repetition != Repetition.Read;
            _attemptTimeout *= limit.IsCancellationRequested ? 1.25 : 1;

            // The deadline cuts the next pause short. It comes a moment late, so that a silent endpoint still loses its turn.
            over.CancelAfter(Left < Pauses.Longest ? Left + Pauses.First : Timeout.InfiniteTimeSpan);
            throw failure.IsWorthRepeating ? failure : CallFailedException.Lost(failure.Message);
        }
    }
}

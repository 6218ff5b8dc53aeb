using System.Diagnostics;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>What a call may do again after the connection was lost.</summary>
internal enum Repetition
{
    /// <summary>It only reads.</summary>
    Read,

    /// <summary>It writes, and twice is the same as once.</summary>
    Idempotent,

    /// <summary>It writes. It is repeated only if the node says that nothing was done.</summary>
    OnlyIfNotDone,
}

/// <summary>The attempts at one call, or at one stream: where the next one goes, when, and whether there is one.</summary>
/// <param name="cluster">The endpoints.</param>
/// <param name="repetition">What may be repeated.</param>
internal sealed class Attempts(ClusterCalls cluster, Repetition repetition)
{
    /// <summary>A node that is cut off holds a call for seconds. A caller with a shorter deadline never sees it fail.</summary>
    public static readonly TimeSpan AnswerExpectedWithin = TimeSpan.FromMilliseconds(200);

    private FailedEndpoints? _failed;
    private long? _firstFailure;
    private int _cursor;
    private bool _isChosen;

    /// <summary>Whether the attempt went to the leader instead of the current endpoint.</summary>
    private bool _isRedirected;
    private int _pauses;
    private int _spared;

    public Backoff Pauses { get; init; } = Backoff.OfMilliseconds(50, 1000);

    /// <summary>Whether the call asks the node to wait, so that a long silence is no fault.</summary>
    public bool Waits { get; init; }

    /// <summary>The path of a call that application code has made. A test's fault mode loses only the responses of such calls.</summary>
    public string? Call { get; init; }

    /// <summary>An earlier attempt may have taken effect.</summary>
    public bool MayBeDone { get; set; }

    /// <summary>The failure after which there was no further attempt.</summary>
    public CallFailedException? FinalFailure { get; private set; }

    private FailedEndpoints Failed => _failed ??= new([], [], []);

    /// <summary>A living node has sent this call away. Its time begins anew, and it comes back before it gives up.</summary>
    public void SpareOneRound() => (_spared, _firstFailure) = (cluster.Count, null);

    /// <summary>The last response said that its node knows no leader.</summary>
    public void LeaveLeaderlessNode()
    {
        cluster.OnRetry?.Invoke(CallFailedException.Of(ErrorCodes.Unavailable, "the node knows no leader"), true);
        cluster.MoveOn(_cursor, hasResponded: true);
        SpareOneRound();
    }

    /// <summary>Makes attempts until one succeeds.</summary>
    /// <exception cref="ActorClusterException">None did.</exception>
    public Task<T> RunAsync<T>(Func<NodeCalls, Task<T>> attempt, CancellationToken cancellation) =>
        cluster.Faults is { IsInRun: true } faults && Call is not null && repetition != Repetition.Read
            ? RunWithFaultsAsync(faults, Call, attempt, cancellation)
            : RepeatAsync(attempt, cancellation);

    /// <summary>Waits until the next attempt is due.</summary>
    /// <param name="failure">Why the last one failed.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ActorClusterException">There is no next one.</exception>
    public async Task AfterAsync(CallFailedException failure, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        MayBeDone |= failure.MayBeDone && repetition != Repetition.Read;
        var (isFirst, isFatal) = (_firstFailure is null, !cluster.Choice.HasBegun && cluster.IsFatalAtStart?.Invoke(failure) == true);
        cluster.Choice.Failed();
        if (isFirst || (cluster.WaitsForLeader && failure.IsResponse))
        {
            // One frozen node can use up the time, so each endpoint is asked once in any case.
            _firstFailure = Stopwatch.GetTimestamp();
            var endpointsLeft = _isRedirected ? cluster.Count : cluster.Count - 1;
            _spared = Math.Max(_spared, cluster.RetryFor > TimeSpan.Zero ? endpointsLeft : 0);
        }

        if (failure.IsWorthRepeating && failure.Code != ErrorCodes.TooManyRequests)
        {
            cluster.MoveOn(_cursor, failure.IsResponse); // Also if this call ends here: the next one is not to meet the same node.
        }

        if (isFatal || !MayGoOn(failure))
        {
            FinalFailure = failure;
            throw Explain(failure);
        }

        cluster.OnRetry?.Invoke(failure, isFirst);
        if (failure.IsUnreachable && _isChosen)
        {
            Failed.Unreachable[_cursor % cluster.Count] = failure.Message;
            if (Failed.Round.Add(_cursor % cluster.Count) && Failed.Round.Count < cluster.Count)
            {
                return; // Nothing was sent: the next endpoint may take it at once.
            }

            Failed.Round.Clear();
        }

        await Task.Delay(NextPause(), cancellation).ConfigureAwait(false);
    }

    private Task<T> RunWithFaultsAsync<T>(FaultInjector faults, string call, Func<NodeCalls, Task<T>> attempt, CancellationToken token)
    {
        var isResent = repetition == Repetition.Idempotent && cluster.RetryFor > TimeSpan.Zero;
        return faults.WriteAsync(call, () => RepeatAsync(attempt, token), isResent ? ResendAsync : null);

        Task<T> ResendAsync()
        {
            MayBeDone = true;
            return RepeatAsync(attempt, token);
        }
    }

    private async Task<T> RepeatAsync<T>(Func<NodeCalls, Task<T>> attempt, CancellationToken cancellation)
    {
        using var observed = Waits ? null : cluster.Skipping?.BeginRequest();
        if (repetition != Repetition.Read && cluster.Gate.IsClosed)
        {
            await cluster.Gate.PassAsync(cancellation).ConfigureAwait(false);
        }

        while (true)
        {
            _cursor = cluster.Choice.Cursor;
            _isChosen = false;
            var began = cluster.Clock.GetTimestamp();
            try
            {
                var current = await cluster.Choice.ChooseAsync(cancellation).ConfigureAwait(false);
                _cursor = cluster.PreferLeader(current);
                _isRedirected = _cursor != current;
                _isChosen = true;
                var result = await attempt(cluster.NodeAt(_cursor)).ConfigureAwait(false);
                cluster.Choice.Answered(_cursor);
                Reset();
                return result;
            }
            catch (CallFailedException e)
            {
                await AfterAsync(e, cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!Waits && cluster.Clock.GetElapsedTime(began) > AnswerExpectedWithin)
            {
                // A node that has taken another write of this space meanwhile is busy, not cut off.
                if (!cluster.NodeAt(_cursor).HasTakenWriteWithin(cluster.Clock.GetElapsedTime(began)))
                {
                    cluster.MoveOn(_cursor);
                }

                throw;
            }
        }
    }

    private bool MayGoOn(CallFailedException failure)
    {
        var allTimedOut = failure.IsTimedOut && Failed.TimedOut.Add(_cursor % cluster.Count) && Failed.TimedOut.Count == cluster.Count;
        if (!failure.IsWorthRepeating || (allTimedOut && !cluster.WaitsForLeader) || (MayBeDone && repetition == Repetition.OnlyIfNotDone))
        {
            return false;
        }

        // An endpoint that has gone since its sign of life got no request. If no endpoint was chosen, all of them were asked.
        var hasJustGone = cluster.Choice.Probes && failure.IsUnreachable && Failed.Unreachable.Count == 0;
        return (_isChosen && (_spared-- > 0 || hasJustGone)) || Stopwatch.GetElapsedTime(_firstFailure!.Value) < cluster.RetryFor;
    }

    private void Reset()
    {
        (_firstFailure, _pauses, MayBeDone, _spared) = (null, 0, false, 0);
        _failed = null;
    }

    /// <summary>Pauses grow. Chance keeps many clients from coming back at the same moment.</summary>
    private TimeSpan NextPause() => Pauses.After(++_pauses) * (0.5 + (Random.Shared.NextDouble() / 2));

    private ActorClusterException Explain(CallFailedException failure)
    {
        var message = failure.IsUnreachable && _isChosen
            ? string.Join("; ", Failed.Unreachable.Values.Append(failure.Message).Distinct())
            : failure.Message;

        // A node refuses for lack of room or of a permission before it looks whether an earlier attempt was done. A proxy never looks.
        var saysNothing = failure.IsWorthRepeating || failure.MayBeDone || failure.IsBare || failure.Code == ErrorCodes.TooLarge
            || failure.Code is ErrorCodes.Unavailable or ErrorCodes.NoSpace or ErrorCodes.Unauthenticated or ErrorCodes.PermissionDenied;

        // A rebuilt space may have the earlier attempt.
        if (MayBeDone && (saysNothing || failure.IsSpaceReplaced))
        {
            // The text of a refusal alone would say that nothing was applied.
            return new OutcomeUnknownException(
                failure.MayBeDone ? message : $"an earlier attempt may have been applied; the last one failed: {message}");
        }

        return new ActorClusterException(failure.Code == ErrorCodes.OutcomeUnknown ? ErrorCodes.Unavailable : failure.Code, message)
        {
            Condition = FailedCondition.Parse(failure.GrpcStatus?.Condition),
            FollowsLostResponse = MayBeDone,
        };
    }

    private sealed record FailedEndpoints(Dictionary<int, string> Unreachable, HashSet<int> Round, HashSet<int> TimedOut);
}

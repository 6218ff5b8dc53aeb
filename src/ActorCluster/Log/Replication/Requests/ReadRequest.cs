using ActorCluster.Core;

namespace ActorCluster.Replication.Requests;

/// <summary>How far a read has come. Only a scan counts as running. It then has no timeout, because it may take long.</summary>
internal enum ReadStage
{
    Waiting,
    Queued,
    Running,
}

/// <summary>A query that waits for its answer at this node.</summary>
/// <param name="query">The question; null to only confirm that reads work.</param>
/// <param name="level">How fresh the answer must be.</param>
internal sealed class ReadRequest(Query? query, ReadDemand level)
{
    private readonly TaskCompletionSource<ReadAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration _cancellation;
    private volatile ReadStage _stage;

    public ReadStage Stage { get => _stage; set => _stage = value; }

    public Query? Query => query;

    public ReadDemand Level => level;

    /// <summary>When it arrived, on the monotonic clock.</summary>
    public TimeSpan EnqueuedAt { get; set; }

    /// <summary>The problem with an event file for which the read was last repeated.</summary>
    public string? LastDamage { get; set; }

    public Task<ReadAnswer> Task => _answer.Task;

    public bool IsCompleted => _answer.Task.IsCompleted;

    /// <summary>
    /// Whether the read needs no further confirmation, and waits only for the state machine to reach its index or revision.
    /// </summary>
    public bool WaitsForState { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void CancelWith(CancellationToken cancellationToken) =>
        _cancellation = cancellationToken.UnsafeRegister(
            static (state, token) => ((ReadRequest)state!)._answer.TrySetCanceled(token), this);

    public void Complete(ReadAnswer answer)
    {
        if (_answer.TrySetResult(answer))
        {
            _cancellation.Unregister();
        }
        else
        {
            (answer.Result as IDisposable)?.Dispose();
        }
    }

    /// <summary>Fails the read because this node could not prove in time that its state is fresh enough.</summary>
    /// <param name="age">The age that could be proved; null for none.</param>
    public void FailTooOld(TimeSpan? age) => Fail(
        $"the state of this node is {(age is { } known ? $"up to {known.TotalMilliseconds:0} ms old" : "of no provable age")}, "
        + $"and the read allows {level.MaxAge.TotalMilliseconds:0} ms: "
        + "no leader has confirmed it; allow a greater age, or read locally");

    /// <summary>Fails the read because it has timed out.</summary>
    public void FailLate(TimeSpan waited, string? leaderAdvice = null)
    {
        if (Stage == ReadStage.Running)
        {
            return;
        }

        var seconds = $"{waited.TotalSeconds:0.###} s";
        Fail(level switch
        {
            _ when Stage == ReadStage.Queued =>
                $"this node was busy with other large reads for {seconds}, or its disk is slow; repeat the read later",
            { Consistency: Consistency.Local, MinRevision: 0 } =>
                $"this node has not read its log within {seconds}: it has no state yet; repeat the read later, or ask another node",
            { MinRevision: > 0 } when WaitsForState || level.Consistency is Consistency.Local or Consistency.Bounded =>
                $"revision {level.MinRevision} was not applied at this node within {seconds}: "
                + "the node is behind, or there is no such revision yet",

            // Some writes begin with a read, and pass this text on.
            _ when leaderAdvice is not null => $"no leader answered within {seconds}: {leaderAdvice}",
            _ => $"no leader answered within {seconds}; repeat the request once a majority of the members runs "
                + "(the first start needs all of them; local reads need no leader)",
        });
    }

    public void Fail(string message, bool isOfDisk = false) => Fail(new ReadUnavailableException(message) { IsOfDisk = isOfDisk });

    public void Fail(Exception cause)
    {
        if (_answer.TrySetException(cause))
        {
            _cancellation.Unregister();
        }
    }
}

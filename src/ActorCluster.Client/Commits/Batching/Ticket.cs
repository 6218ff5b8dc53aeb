namespace ActorCluster.Client.Commits.Batching;

/// <summary>
/// A command's place in a <see cref="CommandBatch{T}"/>, for one decision. The batch offers a state, and the caller decides in its own
/// flow and hands in the result.
/// </summary>
/// <param name="number">Which of the command's decisions this is, from 1.</param>
/// <param name="hold">The extra time for a decision that was too slow before; zero for any other.</param>
/// <param name="claim">How long other instances are to wait for it.</param>
/// <param name="cancellation">The caller's.</param>
internal sealed class Ticket<T>(int number, TimeSpan hold, TimeSpan claim, CancellationToken cancellation)
    where T : class
{
    /// <summary>The caller continues on another thread, so a decision that blocks cannot block the batch.</summary>
    private readonly TaskCompletionSource<Basis<T>?> _offer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<Proposal?> _decision = new();

    public int Number => number;

    /// <summary>Whether the caller expects a stream without events.</summary>
    public bool ExpectsNew { get; init; }

    public TimeSpan Hold => hold;

    public TimeSpan Claim => claim;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Waits for the command's batch. After that, the caller must call <see cref="TryHandIn"/>.</summary>
    /// <returns>Null if the command must join the next batch.</returns>
    public async Task<Basis<T>?> WaitAsync()
    {
        try
        {
            return await _offer.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            TryHandIn(null);
            throw;
        }
    }

    /// <param name="proposal">Null if there is nothing to append.</param>
    /// <returns>False if the batch has gone on without this decision.</returns>
    public bool TryHandIn(Proposal? proposal) => _decision.TrySetResult(proposal);

    /// <returns>Null if the command has no events, has given up, or takes too long.</returns>
    public async Task<Proposal?> OfferAsync(Basis<T> basis, TimeSpan timeout)
    {
        _offer.SetResult(basis);
        await ((Task)_decision.Task).WaitAsync(timeout, basis.Calls.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _decision.TrySetResult(null);
        return await _decision.Task.ConfigureAwait(false);
    }

    public void Postpone() => _offer.SetResult(null);

    /// <summary>The stream could not be loaded.</summary>
    public void Fail(Exception failure) =>
        _ = cancellation.IsCancellationRequested ? _offer.TrySetCanceled(cancellation) : _offer.TrySetException(failure);
}

namespace ActorCluster.Client.Commits.Batching;

/// <summary>What one attempt of a commit asks of its stream's batch.</summary>
/// <param name="Number">Which of the commit's attempts this is, from 1.</param>
/// <param name="IsOneUpdate">Whether the commit is known to have no other part: it is a store's, or its last run had none.</param>
/// <param name="Hold">The extra time for a commit whose code was too slow before; zero for any other.</param>
/// <param name="Claim">How long other instances are to wait for it.</param>
internal sealed record BatchTerms(int Number, bool IsOneUpdate, TimeSpan Hold, TimeSpan Claim);

/// <summary>
/// A commit's place in a <see cref="CommitBatch{T}"/>, for one attempt. The batch offers a state, and the caller decides in its own flow
/// and hands in the result.
/// </summary>
/// <param name="terms">The attempt's.</param>
/// <param name="cancellation">The caller's.</param>
internal sealed class Ticket(BatchTerms terms, CancellationToken cancellation)
{
    /// <summary>The caller continues on another thread, so a decision that blocks cannot block the batch.</summary>
    private readonly TaskCompletionSource<Basis?> _offer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<Proposal?> _decision = new();

    public BatchTerms Terms => terms;

    /// <summary>Whether the decision has run before.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Whether the caller expects a stream without events.</summary>
    public bool ExpectsNew { get; init; }

    /// <summary>The update's; null for none.</summary>
    public string? RequestId { get; init; }

    public CancellationToken Cancellation => cancellation;

    /// <summary>Waits for the commit's batch. After that, the caller must call <see cref="TryHandIn"/>.</summary>
    /// <returns>Null if the commit must join the next batch.</returns>
    public async Task<Basis?> WaitAsync()
    {
        var offer = _offer.Task.WaitAsync(cancellation);
        if (!offer.IsCompleted)
        {
            var resumed = new TaskCompletionSource();
            _ = ResumeAsync(offer, resumed);
            await resumed.Task.ConfigureAwait(false);
        }

        try
        {
            return await offer.ConfigureAwait(false);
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

    /// <returns>Null if the commit has no events or other parts too, has given up, or takes too long.</returns>
    public async Task<Proposal?> OfferAsync(Basis basis, TimeSpan timeout)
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

    /// <summary>The caller's code runs inside <c>SetResult</c>, until it ends or awaits. A batch without time goes on then.</summary>
    private async Task ResumeAsync(Task<Basis?> offer, TaskCompletionSource resumed)
    {
        await ((Task)offer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        resumed.SetResult();
        if (offer.IsCompletedSuccessfully && await offer.ConfigureAwait(false) is { AwaitsDecision: false })
        {
            TryHandIn(null);
        }
    }
}

using ActorCluster.Archive.Objects;

namespace ActorCluster.Archive.Handovers;

internal enum SuccessorStatus
{
    Waiting,

    /// <summary>Another cluster has become production, and must be asked instead.</summary>
    Outdated,

    /// <summary>It may restore the predecessor, but must not end it yet.</summary>
    Restoring,

    /// <summary>It may end the predecessor.</summary>
    Taken,
}

/// <summary>Carries out the starting instance's side of the <see cref="HandoverRule"/>. Steps must not overlap.</summary>
/// <param name="log">The predecessor's log.</param>
/// <param name="id">Tells this instance from other successors.</param>
/// <param name="cluster">The predecessor's ID; empty without one.</param>
/// <param name="readProduction">Reads the archive's record.</param>
internal sealed class Successor(HandoverLog log, string id, string cluster, Func<Task<Production>> readProduction)
{
    private SuccessorState _state = new(id, HasAsked: false, HasBegun: false, IsRestored: false, HasPredecessorEnded: false);

    /// <summary>Whether it has taken over from a silent instance, whose last writes may be lost.</summary>
    public bool HasTimedOut { get; private set; }

    /// <summary>Whether the predecessor can no longer resume because of this instance.</summary>
    public bool HasTaken => _state.HasBegun && log.View.Stage == HandoverStage.Taken;

    /// <summary>Lets the predecessor resume without waiting for its timeout. No step may follow.</summary>
    public async Task WithdrawAsync(CancellationToken cancellation)
    {
        await log.ReadAsync(cancellation);
        while (HandoverRule.MayWithdraw(log.View, _state))
        {
            await log.AppendAsync(HandoverStage.Serving, "", cancellation);
        }
    }

    /// <summary>Makes the next step take over.</summary>
    public void NoteRestored() => _state = _state with { IsRestored = true };

    /// <exception cref="IOException">The store has failed, or this instance must not start.</exception>
    public async Task<SuccessorStatus> StepAsync(CancellationToken cancellation)
    {
        await log.ReadAsync(cancellation);
        if (!_state.HasBegun)
        {
            // This comes second, because another successor falls silent when it has become production.
            var production = await readProduction();
            if (production.IsKnown && production.Cluster != cluster)
            {
                return SuccessorStatus.Outdated;
            }

            _state = _state with { HasPredecessorEnded = cluster.Length == 0 || production.AwaitsSuccessor };
        }

        var seen = Observe();
        if (HandoverRule.OfSuccessor(seen, _state) is { } next)
        {
            await log.AppendAsync(next, next == HandoverStage.Requested ? "" : id, cancellation);
            HasTimedOut |= !_state.HasBegun && seen.HasExpired && log.View.Stage == HandoverStage.Taken && log.View.Successor == id;
            seen = Observe();
        }

        if (seen.Successor != id)
        {
            return SuccessorStatus.Waiting;
        }

        return seen.Stage == HandoverStage.Taken ? SuccessorStatus.Taken : SuccessorStatus.Restoring;
    }

    private HandoverView Observe()
    {
        var seen = log.View;
        if (HandoverRule.MustGiveUp(seen, _state))
        {
            throw new IOException(seen.Stage is HandoverStage.Restoring or HandoverStage.Taken
                ? "this instance was silent for too long, and another one has taken its place"
                : $"the instance of cluster {cluster} has given up the handover, and serves on: its log says why");
        }

        _state = _state with { HasAsked = _state.HasAsked || HandoverRule.MustUpload(seen), HasBegun = seen.Successor == id };
        return seen;
    }
}

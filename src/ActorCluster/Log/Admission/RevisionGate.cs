using ActorCluster.Audit;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>After a restore or a loss, puts a <see cref="RaiseRevision"/> before every other command.</summary>
/// <param name="log">The log.</param>
/// <param name="view">Its state on this node.</param>
/// <param name="formats">Its format gate.</param>
/// <param name="pauses">In a named space, the pause goes first.</param>
/// <param name="losses">Knows of an accepted loss.</param>
/// <param name="submit">Submits an operation without admission.</param>
internal sealed class RevisionGate(
    IReplica log, NodeView view, FormatGate formats, PauseGate? pauses, LostWrites losses,
    Func<Machine.Wire.Operation, Task<Answer>> submit)
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>A replica that has applied nothing cannot know whether its log was restored.</summary>
    public bool IsOpen => view.Counts is { HasApplied: true, IsRaiseDue: false } && !losses.NeedsRaise;

    /// <summary>Does nothing if no raise is due.</summary>
    /// <exception cref="ReadUnavailableException">There is no majority, or a member's release is too old.</exception>
    public async Task RaiseAsync(CancellationToken cancellation)
    {
        await (IsOpen ? Task.CompletedTask : log.CatchUpAsync(Consistency.Linearizable, cancellation));
        await _turn.WaitAsync(cancellation);
        try
        {
            if (!IsOpen)
            {
                await SubmitAsync(new(losses.NeedsRaise), cancellation);
            }

            losses.Settle();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <exception cref="ReadUnavailableException">As for <see cref="RaiseAsync"/>.</exception>
    private async Task SubmitAsync(RaiseRevision raise, CancellationToken cancellation)
    {
        await (pauses?.CopyAsync(cancellation) ?? Task.CompletedTask);
        var need = new FormatNeed(raise.IsAfterLoss ? "an accepted loss" : "a restore", null);
        if (await formats.RequireAsync(LogFormat.ThatAdded(LogKind.RaiseRevision), need, cancellation) is { } refusal)
        {
            throw new ReadUnavailableException(refusal);
        }

        var answer = await submit(WireOperations.Of(LogKind.RaiseRevision, raise.Encode()));
        if (answer.Failure is { } failure)
        {
            throw new ReadUnavailableException($"nothing was applied: the revision could not be raised ({failure.Code})");
        }
    }
}

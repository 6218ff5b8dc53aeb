using ActorCluster.Core.Formats;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;

namespace ActorCluster.Admission;

/// <summary>
/// Copies a named space's pause from the default log into its own. Admission does that before any other command, because the first write
/// to a restored copy would advance its clock, and retention would then delete its old events.
/// </summary>
internal sealed class PauseGate(PauseView pause, IReplica defaultLog, FormatGate formats, InFlightRequests requests, TimeProvider time)
{
    public bool IsOpen => !pause.IsOrdered || pause.IsRecorded;

    /// <summary>Does nothing while both logs agree.</summary>
    /// <exception cref="ReadUnavailableException">One of the logs has no majority.</exception>
    public async Task CopyAsync(CancellationToken cancellation)
    {
        if (pause.IsOrdered == pause.IsRecorded)
        {
            return;
        }

        await defaultLog.CatchUpAsync(Consistency.Linearizable, cancellation);
        var format = LogFormat.ThatAdded(LogKind.CopyPause);
        if (!await formats.Cluster!.CanUseAsync(format, cancellation) || !await formats.CanUseAsync(format, cancellation))
        {
            throw new ReadUnavailableException("a paused space needs a later release at some members: upgrade or start them first");
        }

        var command = CommandBytes.Of(time.GetUtcNow(), WireOperations.Of(LogKind.CopyPause, new CopyPause(pause.IsOrdered).Encode()));
        if ((await requests.ExecuteAsync(command, cancellation, isStrict: true)).Failure is { } failure)
        {
            throw new ReadUnavailableException($"nothing was applied: the space could not record its pause ({failure.Code})");
        }
    }
}

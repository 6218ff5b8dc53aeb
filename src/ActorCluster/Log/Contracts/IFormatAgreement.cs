namespace ActorCluster.Machine;

/// <summary>A replica whose cluster may have members of an earlier release.</summary>
internal interface IFormatAgreement
{
    /// <summary>
    /// Whether every member can apply a format, which is <see cref="LogFormat.CheckedOutcomes"/> or later. The first call that finds this
    /// records it in the log, and from then on every node answers at once, also after a restart and while members are down.
    /// </summary>
    /// <exception cref="ReadUnavailableException">Nothing is recorded yet, and no majority answers.</exception>
    ValueTask<bool> AgreeOnFormatAsync(int format, CancellationToken cancellationToken);
}

internal static class ReplicaFormats
{
    /// <inheritdoc cref="IFormatAgreement.AgreeOnFormatAsync"/>
    public static ValueTask<bool> CanUseFormatAsync(this IReplica replica, int format, CancellationToken cancellationToken) =>
        replica is IFormatAgreement cluster ? cluster.AgreeOnFormatAsync(format, cancellationToken) : new(true);
}

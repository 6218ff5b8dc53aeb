namespace ActorCluster.Contracts;

internal static class CatchingUp
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Brings a node up to date if that takes less than a second. Otherwise the caller continues with the node's local state.
    /// </summary>
    public static async Task TryCatchUpAsync(this IReplica replica, TimeProvider time, CancellationToken cancellation)
    {
        Task read = replica.CatchUpAsync(Consistency.Linearizable, cancellation).WaitAsync(s_limit, time, cancellation);
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancellation.ThrowIfCancellationRequested();
    }
}

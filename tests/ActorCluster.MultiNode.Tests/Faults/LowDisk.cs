using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>A nearly full disk refuses new data without storing it, so the loads repeat such a call.</summary>
internal static class LowDisk
{
    public static async Task<T> UntilRoomAsync<T>(Func<Task<T>> call)
    {
        T result = default!;
        await Eventually.HoldsAsync("the disks have room", async () =>
        {
            try
            {
                result = await call();
                return true;
            }
            catch (ActorClusterException refusal) when (IsForLackOfRoom(refusal))
            {
                return false;
            }
        });
        return result;
    }

    /// <summary>If the refusal follows an attempt that timed out, the call's outcome is unknown. The loads' calls are idempotent.</summary>
    private static bool IsForLackOfRoom(ActorClusterException failure) => failure.Code == ErrorCodes.NoSpace
        || (failure is OutcomeUnknownException && failure.Message.Contains("add space", StringComparison.Ordinal));
}

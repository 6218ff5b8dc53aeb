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
            catch (ActorClusterException refusal) when (refusal.Code == ErrorCodes.NoSpace)
            {
                return false;
            }
        });
        return result;
    }
}

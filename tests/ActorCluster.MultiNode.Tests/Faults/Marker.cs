using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// A put that marks the start or the end of a load. Just after a fault, a node may still catch up by a snapshot, or believe that disks are
/// full. So the put is repeated, and may be applied twice.
/// </summary>
internal static class Marker
{
    /// <returns>The revision of the attempt that was acknowledged.</returns>
    public static async Task<long> PutAsync(KeysClient keys, string key, string value)
    {
        var revision = 0L;
        await Eventually.HoldsAsync($"a put of '{key}' is acknowledged", async () =>
        {
            try
            {
                revision = await keys.PutAsync(key, value);
                return true;
            }
            catch (ActorClusterException failure) when (failure is OutcomeUnknownException or { Code: ErrorCodes.NoSpace })
            {
                return false;
            }
        });
        return revision;
    }
}

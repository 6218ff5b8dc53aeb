namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Loads stop together. On few cores, one that goes on would keep the others from working off their backlogs.</summary>
internal static class Verdicts
{
    /// <returns>The first promise that was broken; null for none.</returns>
    public static async Task<string?> FirstBrokenAsync(params Task<string?>[] verdicts) =>
        Array.Find(await Task.WhenAll(verdicts), broken => broken is not null);
}

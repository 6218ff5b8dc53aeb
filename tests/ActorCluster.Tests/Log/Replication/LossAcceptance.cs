using ActorCluster.Core;
using ActorCluster.Replication.Persistence;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.Tests.Log.Replication;

internal static class LossAcceptance
{
    /// <summary>Starts the only voter, sees it refuse because of lost writes, and accepts that loss.</summary>
    public static async Task AcceptLossAsync(this LocalCluster cluster, NodeId name)
    {
        var node = cluster.Start(name);
        await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
        Assert.Contains("loss accept", node.Failed?.What);
        Assert.Single(LostWrites.AcceptUnder(node.Settings.DataDirectory));
    }
}

using ActorCluster.Spaces;

namespace ActorCluster.Tests;

internal static class UsedReplicas
{
    extension(ReplicaUse use)
    {
        public Replica Replica => use.Served.Get(static replica => replica);
    }
}

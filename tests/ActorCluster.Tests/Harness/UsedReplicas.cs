using ActorCluster.Spaces.Replicas;

namespace ActorCluster.Tests;

internal static class UsedReplicas
{
    extension(ReplicaUse use)
    {
        public Replica Replica => use.Served.Get(static replica => replica);
    }
}

using Akka.Actor;
using Akka.DistributedData;
using Akka.DistributedData.Serialization;

namespace ActorCluster.Shared;

/// <summary>The serializers of Akka.DistributedData. A node without shared data never loads them.</summary>
internal static class ReplicatorSerializers
{
    /// <summary>Loads Akka.DistributedData, so that messages of its kind can be read.</summary>
    public static void Register(ExtendedActorSystem system)
    {
        system.Settings.InjectTopLevelFallback(DistributedData.DefaultConfig());
        var messages = new ReplicatorMessageSerializer(system);
        system.Serialization.AddSerializer("akka-data-replication", messages);
        system.Serialization.AddSerializationMap(typeof(IReplicatorMessage), messages);
        var data = new ReplicatedDataSerializer(system);
        system.Serialization.AddSerializer("akka-replicated-data", data);
        system.Serialization.AddSerializationMap(typeof(IReplicatedDataSerialization), data);
    }
}

using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Workflows.Values;

/// <summary>A converter of this package.</summary>
internal interface IOwnConverter
{
    /// <summary>Null if the application's own converter writes the values, by rules that we do not know.</summary>
    ValueSerializer? Serializer { get; }
}

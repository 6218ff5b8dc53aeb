using ActorCluster.Client;
using Akka.Actor.Setup;

namespace ActorCluster;

/// <summary>Hands the serializer with the application's JSON options to its node.</summary>
internal sealed class ApplicationValues(ValueSerializer serializer) : Setup
{
    public ValueSerializer Serializer => serializer;
}

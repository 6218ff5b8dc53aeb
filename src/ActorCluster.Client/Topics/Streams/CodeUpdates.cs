using System.Reflection.Metadata;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;

[assembly: MetadataUpdateHandler(typeof(CodeUpdates))]

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Follows hot reload, as in <c>dotnet watch</c>, which adds classes and changes methods inside a running assembly.</summary>
internal static class CodeUpdates
{
    /// <summary>Differs after each update; empty before the first. A state or a list of methods is valid for one value.</summary>
    public static Guid Latest { get; private set; }

    /// <summary>The runtime calls it by this name.</summary>
    public static void UpdateApplication(Type[]? updatedTypes)
    {
        StreamEvents.Forget();
        EventClass.Forget();
        DeclaredTopic.SearchAgain();
        Latest = Guid.NewGuid();
    }
}

namespace ActorCluster.Client.Wire;

/// <summary>The methods of topics.proto.</summary>
internal static class TopicMethods
{
    public const string Service = "actorcluster.topics.Topics";
    public const string Publish = $"/{Service}/Publish";
    public const string Subscribe = $"/{Service}/Subscribe";
    public const string Receive = $"/{Service}/Receive";
    public const string Acknowledge = $"/{Service}/Acknowledge";
    public const string ReadStreams = $"/{Service}/ReadStreams";
    public const string Import = $"/{Service}/Import";
}

namespace ActorCluster.Client.Wire.Batching;

/// <summary>The names and limits of calls.proto. A stream's limits hold for its whole life, and so bound the node's memory.</summary>
internal static class CallProtocol
{
    public const string Method = "/actorcluster.calls.Calls/Exchange";

    /// <summary>The response header by which a node accepts a stream.</summary>
    public const string AcceptedHeader = "actorcluster-calls";

    /// <summary>The largest <see cref="CallRequest"/>.</summary>
    public const int MaxCallBytes = 16 << 10;

    public const int MaxStreamCalls = 8192;

    /// <summary>Of all requests on a stream. It is below nginx's default limit for a body.</summary>
    public const int MaxStreamBytes = 1_000_000;
}

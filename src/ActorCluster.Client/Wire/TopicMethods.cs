namespace ActorCluster.Client.Wire;

/// <summary>The methods of topics.proto, and whether one endpoint serves them. Earlier releases have only HTTP routes.</summary>
internal sealed class TopicMethods
{
    public const string Service = "actorcluster.topics.Topics";
    public const string Publish = $"/{Service}/Publish";
    public const string Subscribe = $"/{Service}/Subscribe";
    public const string Receive = $"/{Service}/Receive";
    public const string Acknowledge = $"/{Service}/Acknowledge";
    public const string ReadStreams = $"/{Service}/ReadStreams";

    private const long AskAgainAfterMs = 60_000;

    private long _missingUntilMs;
    private TopicMethods? _streams;

    /// <summary>The same for <see cref="ReadStreams"/>, which is the only method that release 0.7 lacks.</summary>
    public TopicMethods Streams => LazyInitializer.EnsureInitialized(ref _streams);

    /// <summary>Makes a call over gRPC, or else over HTTP.</summary>
    /// <exception cref="CallFailedException">It has failed.</exception>
    public async Task<T> CallAsync<T>(Func<Task<T>> grpc, Func<Task<T>> http)
    {
        if (Environment.TickCount64 >= Volatile.Read(ref _missingUntilMs))
        {
            try
            {
                return await grpc().ConfigureAwait(false);
            }
            catch (CallFailedException failure) when (failure.IsUnknownMethod)
            {
                Volatile.Write(ref _missingUntilMs, Environment.TickCount64 + AskAgainAfterMs);
            }
        }

        return await http().ConfigureAwait(false);
    }
}

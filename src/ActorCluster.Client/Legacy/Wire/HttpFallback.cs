using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Legacy.Wire;

/// <summary>Remembers that one endpoint lacks the <see cref="TopicMethods"/>. Earlier releases have only HTTP routes.</summary>
internal sealed class HttpFallback
{
    private const long AskAgainAfterMs = 60_000;

    private long _missingUntilMs;
    private HttpFallback? _streams;
    private HttpFallback? _commits;

    /// <summary>The same for <see cref="TopicMethods.ReadStreams"/>, which is the only method that release 0.7 lacks.</summary>
    public HttpFallback Streams => LazyInitializer.EnsureInitialized(ref _streams);

    /// <summary>The same for commits.proto, which release 0.8 lacks.</summary>
    public HttpFallback Commits => LazyInitializer.EnsureInitialized(ref _commits);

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

using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

/// <summary>One test host for the tests of aggregates.</summary>
public sealed class StreamsHost : IAsyncLifetime
{
    private readonly RecordedLog _log = new();

    public ActorClusterTestHost Host { get; private set; } = null!;

    public IEnumerable<string> Warnings => _log.Lines;

    public async Task InitializeAsync() =>
        Host = await ActorClusterTestHost.StartAsync(services => services.AddLogging(logging => logging.AddProvider(_log)));

    public Task DisposeAsync() => Host.DisposeAsync().AsTask();
}

[CollectionDefinition(nameof(StreamsHost))]
public sealed class StreamsCollection : ICollectionFixture<StreamsHost>;

[Collection(nameof(StreamsHost))]
public abstract class StreamsSuite(StreamsHost fixture)
{
    protected string Topic { get; } = $"t{Guid.NewGuid():N}";

    protected StreamsHost Fixture => fixture;

    protected IActorCluster Cluster => fixture.Host.Cluster;

    /// <summary>A client with an empty cache, as another instance of the application has.</summary>
    protected ActorClusterClient NewInstance() => fixture.Host.Services.GetRequiredService<ClusterNode>().CreateClient();

    protected Task AppendAsync(params object[] events) => Cluster.AppendUncheckedAsync(Topic, "k", null, events);

    protected Task<LoadedStream<T?>> LoadAsync<T>()
        where T : class => Cluster.Streams.Of<T>(Topic).LoadAsync("k");

    protected Task<LoadedStream<T?>> UpdateAsync<T>(Func<T?, IEnumerable<object>> decide)
        where T : class => Cluster.Streams.Of<T>(Topic).UpdateAsync("k", decide);
}

/// <summary>Counts the calls of <c>Apply</c> outside the state, to tell whether a load has used a snapshot.</summary>
internal static class AppliedEvents
{
    private static readonly AsyncLocal<StrongBox<int>?> s_count = new();

    public static StrongBox<int> StartCounting() => s_count.Value = new();

    public static void Count()
    {
        if (s_count.Value is { } count)
        {
            count.Value++;
        }
    }
}

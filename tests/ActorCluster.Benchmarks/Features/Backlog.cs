using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Counts the events that a host's handlers have got.</summary>
internal sealed class Backlog : IDisposable
{
    private readonly SemaphoreSlim _handled = new(0);

    public async Task WhenHandledAsync(int events)
    {
        for (var i = 0; i < events; i++)
        {
            await _handled.WaitAsync();
        }
    }

    public void Dispose() => _handled.Dispose();

    internal sealed class Handler(Backlog backlog) : ITopicHandler<string>
    {
        public Task HandleAsync(TopicEvent<string> received, CancellationToken cancellationToken) =>
            Task.FromResult(backlog._handled.Release());
    }
}

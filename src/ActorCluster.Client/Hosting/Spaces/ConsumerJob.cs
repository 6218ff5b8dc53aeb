using ActorCluster.Client.Consumers;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Spaces;

/// <summary>A consumer in one of the spaces that it serves.</summary>
internal sealed class ConsumerJob(TopicConsumer first) : ISpaceJob
{
    private volatile TopicConsumer _consumer = first;

    public TopicConsumer Consumer => _consumer;

    public long Activity => _consumer.Deliveries;

    public (bool IsAccepted, WorkProblem? Problem) Acceptance => (_consumer.HasJoined, _consumer.Failure);

    public Task<bool> HasWorkAsync(CancellationToken cancellation) => _consumer.HasWorkAsync(cancellation);

    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        _consumer.Start();
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _consumer.StopAsync(abort).ConfigureAwait(false);
        _consumer = _consumer.Successor();
    }

    public Task<WorkProblem?> CheckAsync(CancellationToken cancellation) => _consumer.CheckAsync(cancellation);
}

namespace ActorCluster.Benchmarks.Events;

/// <summary>A cluster of three nodes that keeps three copies of each event.</summary>
internal interface IBroker : IAsyncDisposable
{
    Task CreateAsync(string topic);

    Task DeleteAsync(string topic);

    /// <summary>Publishes the same data so many times, and waits until all are acknowledged.</summary>
    Task PublishAsync(string topic, byte[] data, int count);

    /// <summary>One member of the topic's group, which acknowledges what it gets, until it is cancelled.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="got">Told how many events have come.</param>
    /// <param name="cancellation">Ends it.</param>
    Task ConsumeAsync(string topic, Action<int> got, CancellationToken cancellation);

    /// <summary>Reads the topic from its beginning in the fastest way there is, until it is cancelled.</summary>
    Task StreamAsync(string topic, Action<int> got, CancellationToken cancellation);
}

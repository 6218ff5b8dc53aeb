namespace ActorCluster.Client;

/// <summary>The settings of a consumer that <c>AddConsumer</c> registers.</summary>
public sealed class TopicConsumerOptions
{
    /// <summary>How many events this process handles at once; 1 by default. Events with the same key are handled in order.</summary>
    public int Concurrency { get; set; } = 1;

    /// <summary>How long running handlers may continue when the host stops, before they are canceled; 10 seconds by default.</summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long an event's hold is extended for its handler; 5 minutes by default. When the last extension runs out, the handler is
    /// canceled and the attempt has failed.
    /// </summary>
    public TimeSpan HandlerTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>How long waiting events may make no progress before the health check reports it; 1 minute by default.</summary>
    public TimeSpan StallTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether events of an unknown type are acknowledged. By default they become dead letters, so that a misspelt type loses nothing.
    /// A declared class without a method is always acknowledged.
    /// </summary>
    public bool SkipOtherTypes { get; set; }

    /// <summary>
    /// Replaces the group's settings, such as attempts and back-off, when the host starts. Null leaves them unchanged. Either way, a dead
    /// letter holds back the later events of its key, unless <see cref="GroupSettings.BlockKey"/> is false here.
    /// </summary>
    /// <remarks>The filter belongs to this consumer: it keeps no event from another version of the application.</remarks>
    public GroupSettings? Group { get; set; }

    /// <summary>
    /// Where the group begins if it does not exist yet. Null means the first event, but fails the start if the group is new to a service
    /// that has run before, and the topic has events.
    /// </summary>
    public TopicStart? From { get; set; }

    /// <summary>
    /// The spaces to serve, such as <c>acme</c> or <c>tenant-*,demo</c>, including later ones; null: that of the host's client. Each has
    /// its own group and <see cref="Concurrency"/>, and its handlers run in its <see cref="SpaceScope"/>.
    /// </summary>
    public string? Spaces { get; set; }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(StopTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(StopTimeout, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(HandlerTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(StallTimeout, TimeSpan.Zero);
    }
}

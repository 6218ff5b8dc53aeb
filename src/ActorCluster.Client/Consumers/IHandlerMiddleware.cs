namespace ActorCluster.Client;

/// <summary>
/// Runs around each run of a host's handlers, for logging, tenants or validation. <c>AddHandlerMiddleware</c> registers it. It shares the
/// handler's dependency injection scope, and runs before the handler is constructed.
/// </summary>
public interface IHandlerMiddleware
{
    /// <summary>
    /// Returning without a call of <paramref name="runNext"/> acknowledges the event. An exception fails the attempt, and so does one
    /// of <paramref name="runNext"/> even if you catch it. Throw <see cref="UnprocessableEventException"/> to make a dead letter at once.
    /// Once <paramref name="runNext"/> has returned, the commit takes no additions, and an exception is only logged.
    /// </summary>
    /// <param name="received">The event, with the data and the commit that the handler gets.</param>
    /// <param name="runNext">
    /// Runs the next middleware or the handler, and applies the commit. It throws if the attempt has failed, or has lost to another writer
    /// and runs again. Call it at most once, and before you return. An attempt lasts until its handler has ended, so use
    /// <see cref="TopicConsumerOptions.HandlerTimeout"/> to limit it.
    /// </param>
    /// <param name="cancellationToken">The handler's token.</param>
    Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken cancellationToken);
}

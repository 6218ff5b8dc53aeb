namespace ActorCluster.Client;

/// <summary>
/// Runs around each run of a host's handlers, for logging, tenants or validation. <c>AddHandlerMiddleware</c> registers it. It shares the
/// handler's dependency injection scope, and runs before the handler is constructed.
/// </summary>
public interface IHandlerMiddleware
{
    /// <summary>
    /// Returning without a call of <paramref name="runNext"/> acknowledges the event. An exception fails the attempt, and so does the
    /// handler's exception even if you catch it. Throw <see cref="UnprocessableEventException"/> to make a dead letter at once.
    /// </summary>
    /// <param name="received">The event, with the data and the commit that the handler gets.</param>
    /// <param name="runNext">
    /// Runs the next middleware, or the handler. Call it at most once, and before you return: the group repeats a failed attempt. An
    /// attempt lasts until its handler has ended, so use <see cref="TopicConsumerOptions.HandlerTimeout"/> to limit it.
    /// </param>
    /// <param name="cancellationToken">The handler's token.</param>
    Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken cancellationToken);
}

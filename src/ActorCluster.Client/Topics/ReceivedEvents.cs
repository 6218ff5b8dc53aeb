using ActorCluster.Client.Topics;

namespace ActorCluster.Client;

/// <summary>Runs a member of a consumer group with a handler.</summary>
public static class ReceivedEvents
{
    /// <summary>
    /// Gives each event to a handler, one at a time. An event is acknowledged if the handler returns and refused if it throws, unless the
    /// handler has settled it. It is extended for up to 5 minutes meanwhile. The member goes on after a failed or lost event.
    /// </summary>
    /// <param name="events">From <c>ReceiveAsync</c>.</param>
    /// <param name="handle">Does the work. Its token is also canceled once the event is known to be lost.</param>
    /// <param name="failed">Hears of each exception of the handler, and of each event that the group has taken back.</param>
    /// <param name="cancellationToken">Ends the member, and is passed to the handler. An event that it interrupts uses no attempt.</param>
    public static async Task HandleAsync(
        this IAsyncEnumerable<ReceivedEvent> events,
        Func<ReceivedEvent, CancellationToken, Task> handle,
        Action<ReceivedEvent, Exception>? failed = null,
        CancellationToken cancellationToken = default)
    {
        await foreach (var each in events.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await new HandlerLoop(token => each.RunHandlerAsync(() => handle(each, token), token), cause => failed?.Invoke(each, cause))
                .RunAsync(each, cancellationToken).ConfigureAwait(false);
        }
    }
}

using System.ComponentModel;
using ActorCluster.Client.Topics;

namespace ActorCluster.Events;

/// <summary>Runs a member of a consumer group with a handler.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReceivedEvents
{
    /// <inheritdoc cref="Client.ReceivedEvents.HandleAsync"/>
    public static async Task HandleAsync(
        this IAsyncEnumerable<ReceivedEvent> events,
        Func<ReceivedEvent, CancellationToken, Task> handle,
        Action<ReceivedEvent, Exception>? failed = null,
        CancellationToken cancellationToken = default)
    {
        await foreach (var each in events.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await new HandlerLoop(token => handle(each, token), cause => failed?.Invoke(each, cause))
                .RunAsync(each.Held, cancellationToken).ConfigureAwait(false);
        }
    }
}

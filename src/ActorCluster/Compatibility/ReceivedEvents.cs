using System.ComponentModel;

namespace ActorCluster.Events;

/// <summary>Runs a member of a consumer group with a handler.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReceivedEvents
{
    /// <inheritdoc cref="Client.ReceivedEvents.HandleAsync"/>
    public static Task HandleAsync(
        this IAsyncEnumerable<ReceivedEvent> events,
        Func<ReceivedEvent, CancellationToken, Task> handle,
        Action<ReceivedEvent, Exception>? failed = null,
        CancellationToken cancellationToken = default) =>
        new Client.HandlerLoop<ReceivedEvent>(handle, failed).RunAsync(events, cancellationToken);
}

namespace ActorCluster.Client.Consumers;

/// <summary>Chooses the <see cref="ITopicHandler{T}"/> method of one class for an event.</summary>
internal interface IHandlerMethods
{
    /// <summary>The classes that events are read as.</summary>
    IReadOnlyList<Type> Classes { get; }

    /// <summary>The types of event that have a method by name.</summary>
    IReadOnlyCollection<string> HandledTypes { get; }

    /// <returns>Null if the event is passed over.</returns>
    /// <exception cref="UnprocessableEventException">The event's type is unknown, and the handler does not skip other types.</exception>
    HandlerMethod? Choose(Event received);
}

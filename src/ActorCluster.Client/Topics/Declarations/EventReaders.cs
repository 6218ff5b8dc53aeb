namespace ActorCluster.Client.Topics.Declarations;

/// <summary>The reader for code that takes one type, such as <see cref="Event.DataAs{T}"/>.</summary>
internal static class EventReaders<T>
{
    /// <summary>Null if the type is not declared.</summary>
    public static EventReader? Strict { get; } = DeclaredTopic.Of(typeof(T)) is null ? null : new(typeof(T), [typeof(T)]);
}

namespace ActorCluster.Client;

/// <summary>
/// Declares a topic's events: the classes of this assembly that implement the marked interface, or are or derive from the marked class.
/// In every reader, an event's stored type name picks its class, and an unknown name is an error unless the reader skips other types.
/// </summary>
/// <remarks>A class is stored under its name or its <see cref="EventTypeAttribute"/>. See also <see cref="UpcastAttribute"/>.</remarks>
/// <example>
/// <code>
/// [Topic("orders")]
/// public interface IOrderEvent;
///
/// public record OrderPlaced(decimal Total) : IOrderEvent;
/// </code>
/// </example>
/// <param name="name">The topic.</param>
[AttributeUsage(AttributeTargets.Interface | AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class TopicAttribute(string name) : Attribute
{
    /// <summary>The topic.</summary>
    public string Name => name;
}

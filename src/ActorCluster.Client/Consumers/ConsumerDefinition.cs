using ActorCluster.Client.Values;

namespace ActorCluster.Client.Consumers;

/// <summary>One call of <c>AddConsumer</c>.</summary>
internal sealed record ConsumerDefinition(string Topic, string Group, TopicConsumerOptions Options, IHandlerMethods Methods)
{
    /// <summary>Null for the space of the host's client.</summary>
    public SpacePattern? Spaces { get; init; }

    public required Type Handler { get; init; }

    /// <summary>Throws if the handler or its middleware needs a service that is not registered.</summary>
    public required Func<IServiceProvider, Task> EnsureServicesAsync { get; init; }

    /// <summary>Makes a call on a handler that has the services of a scope.</summary>
    public required Func<IServiceProvider, Func<object, Task>, Task> UseHandlerAsync { get; init; }
}

using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Harness;

/// <summary>A consumer of topic "t" in group "g" that runs a test's function.</summary>
internal sealed class ScriptedHandler(Func<TopicEvent<int>, CancellationToken, Task> script) : ITopicHandler<int>
{
    public static IServiceCollection Add(
        IServiceCollection services, Func<TopicEvent<int>, CancellationToken, Task> script, Action<TopicConsumerOptions>? options = null) =>
        services.AddSingleton(script).AddConsumer<ScriptedHandler>("t", "g", options);

    public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) => script(received, cancellationToken);
}

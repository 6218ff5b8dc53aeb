using System.Reflection;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Topics.Declarations;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Warns of handler classes in a service's own program that no consumer runs. It is no refusal, because a program may register a
/// handler only in some of its configurations.
/// </summary>
internal static class ForgottenHandlers
{
    public static void Warn(Assembly? program, IEnumerable<ConsumerDefinition> consumers, ILogger log)
    {
        HashSet<Type> registered = [.. consumers.Select(each => each.Handler)];
        foreach (var handler in program.LoadableTypes().Where(IsHandler).Where(each => !registered.Any(each.IsAssignableFrom)))
        {
            log.LogWarning(
                "Handler {Handler} gets no events, because no consumer runs it. Register it with AddConsumer<{Class}>(\"group\")",
                handler.FullName, handler.Name);
        }
    }

    private static bool IsHandler(Type type) => type is { IsClass: true, IsAbstract: false, ContainsGenericParameters: false }
        && type.GetInterfaces().Any(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ITopicHandler<>));
}

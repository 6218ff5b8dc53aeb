using System.Text.Json;
using ActorCluster.Client.Values;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>The order of a check. Tables load their streams too, so an aggregate that has a table needs no second pass.</summary>
internal enum CheckStage
{
    Tables,
    Aggregates,
    Handlers,
    Workflows,

    /// <summary>It concerns the whole cluster, and runs once.</summary>
    Format,
}

/// <summary>A registration's share of the check. It must only read.</summary>
/// <param name="Stage">Its turn.</param>
/// <param name="Subject">Its name in the output.</param>
/// <param name="Spaces">Null for the space of the host's client. An aggregate is checked in every space that another part serves.</param>
/// <param name="RunAsync">Checks one space, in that space's scope.</param>
internal sealed record CheckedPart(CheckStage Stage, string Subject, SpacePattern? Spaces, Func<CheckRun, Task> RunAsync)
{
    /// <summary>The function throws an <see cref="InvalidOperationException"/> for a mistake that would fail the host's start.</summary>
    public static void Add(IServiceCollection services, Func<IServiceProvider, IEnumerable<CheckedPart>> parts) =>
        services.AddSingleton(new Registration(parts));

    public static List<CheckedPart> AllOf(IServiceProvider host) =>
        [.. host.GetServices<Registration>().SelectMany(each => each.Parts(host)).OrderBy(part => part.Stage)];

    private sealed record Registration(Func<IServiceProvider, IEnumerable<CheckedPart>> Parts);
}

/// <summary>Replaces the host's cluster during a check, so that an embedded node is never started.</summary>
internal sealed class CheckedCluster
{
    public ActorClusterClient? Client { get; set; }
}

/// <summary>Marks a host that embeds a node.</summary>
/// <param name="Json">The options with which that node's client converts values.</param>
/// <param name="StartAsync">Starts the node. If that needs no other member, it also waits until the node serves.</param>
/// <param name="FindFolder">Gets the node's own folder. It starts the node, which locks that folder and may restore into it.</param>
internal sealed record EmbeddedCluster(JsonSerializerOptions? Json, Func<CancellationToken, Task> StartAsync, Func<string> FindFolder);

using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>One topic of a call of <c>AddDbProjection</c>, or one aggregate's table.</summary>
/// <param name="Class">The application's projection or aggregate.</param>
/// <param name="Name">The key of the projection's row.</param>
/// <param name="Topic">The source.</param>
/// <param name="Spaces">Null for the space of the host's client.</param>
/// <param name="Open">Makes the projection of one space.</param>
internal sealed record ProjectionDefinition(
    Type Class, string Name, string Topic, SpacePattern? Spaces, Func<ProjectionSite, ProjectionTable> Open)
{
    /// <summary>The name that operators see.</summary>
    public string ShownName { get; init; } = Name;

    /// <summary>The name that the application has given. With several topics, <see cref="Name"/> adds the topic to it.</summary>
    public string WholeName { get; init; } = Name;

    /// <summary>Null for an aggregate's table.</summary>
    public ProjectionCode? Code { get; init; }

    /// <summary>The declared events of an aggregate's table, for the service's contract.</summary>
    public DeclaredTopic? Declaration { get; init; }
}

/// <summary>Where a projection of one space reads and writes.</summary>
/// <param name="Name">The key of its row, which includes the space.</param>
/// <param name="Topic">The source.</param>
/// <param name="Cluster">Reaches the space.</param>
/// <param name="Database">The application's database.</param>
/// <param name="All">All projections of that database.</param>
/// <param name="Local">What this instance's runner and callers share.</param>
/// <param name="Log">The host's log.</param>
internal sealed record ProjectionSite(
    string Name, string Topic, HostCluster Cluster, Database Database, IReadOnlyList<ProjectionDefinition> All, LocalProjection Local,
    ILogger Log)
{
    /// <summary>Null unless the projection follows further topics.</summary>
    public SharedRow? Shared { get; init; }

    public required InstanceReporter Instance { get; init; }

    public bool IsDevelopment { get; init; }
}

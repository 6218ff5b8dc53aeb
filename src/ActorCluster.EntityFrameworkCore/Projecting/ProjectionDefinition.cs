using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>One call of <c>AddDbProjection</c>.</summary>
/// <param name="Context">The type of the application's context.</param>
/// <param name="Name">The key of the projection's row.</param>
/// <param name="Topic">The source.</param>
/// <param name="Bind">Resolves the application's class in a scope, for the context of that scope.</param>
internal sealed record ProjectionDefinition(
    Type Context, string Name, string Topic, Func<DbContext, IServiceProvider, ProjectionCalls> Bind)
{
    /// <summary>Null for the space of the host's client.</summary>
    public SpacePattern? Spaces { get; init; }

    /// <summary>The projection of one space, which has a row of its own.</summary>
    public ProjectionDefinition In(string? space, SpaceRule rule) =>
        space is null || space == rule.Own ? this : this with { Name = $"{Name}@{space}" };
}

/// <summary>The methods of an application's projection, bound to a context.</summary>
internal sealed record ProjectionCalls(Func<Event, CancellationToken, Task> ApplyAsync, Func<CancellationToken, Task> ResetAsync);

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Options of an <see cref="IDbProjection{TContext, TEvent}"/>.</summary>
public sealed class DbProjectionOptions
{
    /// <summary>The spaces to serve, such as <c>tenant-*,demo</c>; null: the space of the host's client.</summary>
    public string? Spaces { get; set; }

    /// <summary>Whether events of undeclared types are passed over. By default the projection stops at one, and reports it.</summary>
    public bool SkipOtherTypes { get; set; }
}

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Options of an <see cref="IDbProjection{TContext, TEvent}"/>.</summary>
public sealed class DbProjectionOptions
{
    /// <summary>The spaces to serve, such as <c>tenant-*,demo</c>; null: the space of the host's client.</summary>
    public string? Spaces { get; set; }

    /// <summary>Whether events of undeclared types are passed over. By default the projection stops at one, and reports it.</summary>
    public bool SkipOtherTypes { get; set; }

    /// <summary>
    /// Whether the events of several topics are applied in the order of their <c>OriginalAt</c>, also in a rebuild. Each topic keeps its
    /// own order, and events of one millisecond have no promised order. An event that fails stops all topics. The default is true. With
    /// false, the topics are independent, so the rows must not depend on their order.
    /// </summary>
    public bool MergeTopics { get; set; } = true;

    /// <summary>
    /// Raise it when the class changes. The first instance with the higher version that runs the projection rebuilds it, as
    /// <see cref="DbProjections{TContext}.RebuildAsync(string, long, CancellationToken)"/> does. After a rollback, a lower version rebuilds
    /// it once no higher one runs. In <c>Development</c>, any new build does. The default is 0.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public int Version
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            field = value;
        }
    }

    /// <summary>
    /// Whether the projection rebuilds itself if its topic has gone back, as after a restore of the cluster. By default it stops, because
    /// its rows may be the last trace of the lost events.
    /// </summary>
    public bool RebuildAfterRestore { get; set; }
}

using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Keeps tables of the application's database up to date with a topic. Each transaction gets a new scope and instance.</summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public interface IDbProjection<in TContext>
    where TContext : DbContext
{
    /// <summary>
    /// Applies the topic's next event. The context is saved afterwards, and commits together with the projection's position. After an
    /// exception the projection retries this event, so change nothing outside the context.
    /// </summary>
    Task ApplyAsync(TContext db, Event received, CancellationToken cancellationToken);

    /// <summary>
    /// Deletes the projection's rows for a rebuild, in the transaction that resets its position. If it serves several spaces, delete only
    /// the rows of <see cref="SpaceScope.Current"/>, as a query of a <see cref="ActorClusterTables.PerSpace"/> table does.
    /// Ignore the table's other query filters: the rebuild fails if rows remain behind one.
    /// </summary>
    Task ResetAsync(TContext db, CancellationToken cancellationToken);
}

/// <summary>
/// Keeps tables up to date with declared events. Implement it once for each class of event, or for a base class. The events may be of
/// several topics, and then come in the order of their times (<see cref="DbProjectionOptions.MergeTopics"/>). The topics' other
/// declared classes are passed over. Each transaction gets a new scope and instance, and no two run at once.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
/// <typeparam name="TEvent">The class of event.</typeparam>
public interface IDbProjection<in TContext, TEvent>
    where TContext : DbContext
{
    /// <inheritdoc cref="IDbProjection{TContext}.ApplyAsync"/>
    Task ApplyAsync(TContext db, TopicEvent<TEvent> received, CancellationToken cancellationToken);

    /// <inheritdoc cref="IDbProjection{TContext}.ResetAsync"/>
    Task ResetAsync(TContext db, CancellationToken cancellationToken);
}

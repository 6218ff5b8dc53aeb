using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Lets a projection remove its copies of a stream that was erased or forgotten. Implement it beside <c>IDbProjection</c>, and store
/// <see cref="StreamErasure.HashOf"/> of each event's key with the rows.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public interface IErasureProjection<in TContext>
    where TContext : DbContext
{
    /// <summary>
    /// Gets each erasure in the projection's topics, after the topic's earlier events and before its later ones. The context is saved
    /// afterwards. After an exception the projection retries this erasure. A rebuild gets neither the erased events nor their erasure.
    /// </summary>
    Task EraseAsync(TContext db, StreamErasure erasure, CancellationToken cancellationToken);
}

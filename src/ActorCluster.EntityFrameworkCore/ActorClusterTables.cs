using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox, the inbox, projections and aggregates to an application's model.</summary>
public static class ActorClusterTables
{
    internal const int MaxNameLength = 200;

    /// <summary>Adds four tables whose names begin with <c>ActorCluster</c>. Your migrations create them like your own tables.</summary>
    /// <param name="model">The builder in <c>OnModelCreating</c>.</param>
    /// <param name="schema">The tables' schema; null: the model's default.</param>
    public static ModelBuilder AddActorClusterTables(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        FrozenFilters.RefuseDirectReads(model.Model);

        // Writes must pass the row's setters, which protect a message from the application's interceptors.
        var outbox = model.Entity<OutboxRow>().ToTable("ActorClusterOutbox", schema).UsePropertyAccessMode(PropertyAccessMode.Property);
        outbox.HasIndex(row => new { row.State, row.Lane });
        model.Entity<OutboxIdentityRow>().ToTable("ActorClusterOutboxIdentity", schema).Property(row => row.Id).ValueGeneratedNever();

        var inbox = model.Entity<InboxRow>().ToTable("ActorClusterInbox", schema);
        inbox.HasKey(row => new { row.Consumer, row.Offset, row.PublishedAtUnixMs });
        inbox.Property(row => row.Consumer).HasMaxLength((2 * MaxNameLength) + 1).IsUnicode(false);

        var projections = model.Entity<ProjectionRow>().ToTable("ActorClusterProjections", schema);
        projections.HasKey(row => row.Name);
        projections.Property(row => row.Name).HasMaxLength(MaxNameLength);
        return model;
    }

    /// <summary>
    /// Adds a read-only table with one row for each stream of an aggregate, and a column for each member that holds data.
    /// <see cref="DbContextServices.AddAggregateTables"/> keeps it up to date. The table's key is the stream's key.
    /// </summary>
    /// <param name="model">The builder in <c>OnModelCreating</c>.</param>
    /// <param name="topic">The source; null: the topic that the aggregate's events declare.</param>
    /// <returns>The entity's builder, for indexes and names.</returns>
    /// <exception cref="InvalidOperationException">The class is no aggregate, or cannot be a row.</exception>
    public static EntityTypeBuilder<TAggregate> AggregateTable<TAggregate>(this ModelBuilder model, string? topic = null)
        where TAggregate : class
    {
        ArgumentNullException.ThrowIfNull(model);
        var entity = model.Entity<TAggregate>();
        AggregateModel.Configure(entity, topic);
        return entity;
    }

    /// <summary>
    /// Prepares a context for aggregates' tables: it adds their mapping, and refuses changes of rows and queries that would be wrong.
    /// <see cref="DbContextServices.AddAggregateTables"/> does this. Call it for a context that you create elsewhere, such as in a program
    /// that only queries, or in a design-time factory.
    /// </summary>
    public static DbContextOptionsBuilder UseAggregateTables(this DbContextOptionsBuilder options)
    {
        ArgumentNullException.ThrowIfNull(options);
        TableServices.AddTo(options);
        return options;
    }

    /// <inheritdoc cref="UseAggregateTables(DbContextOptionsBuilder)"/>
    public static DbContextOptionsBuilder<TContext> UseAggregateTables<TContext>(this DbContextOptionsBuilder<TContext> options)
        where TContext : DbContext => (DbContextOptionsBuilder<TContext>)UseAggregateTables((DbContextOptionsBuilder)options);

    /// <summary>An aggregate has no row while a condition holds. Its events stay, and a later event can bring the row back.</summary>
    /// <param name="table">The result of <c>AggregateTable</c>.</param>
    /// <param name="condition">Must depend only on the state, as in <c>order => order.IsClosed</c>. It needs no migration.</param>
    /// <exception cref="InvalidOperationException">The entity is no aggregate's table.</exception>
    public static EntityTypeBuilder<TAggregate> DeleteRowWhen<TAggregate>(
        this EntityTypeBuilder<TAggregate> table, Func<TAggregate, bool> condition)
        where TAggregate : class
    {
        ArgumentNullException.ThrowIfNull(condition);
        RequireAggregate(table, nameof(DeleteRowWhen));
        RowDeletion.Set(table.Metadata, condition);
        return table;
    }

    /// <summary>
    /// Declares the version of the code that makes an aggregate's rows. A deployment then checks the rows only if this number or the
    /// columns have changed. Without it, each new build checks them. Raise it whenever the same events would give another row.
    /// </summary>
    /// <param name="table">The result of <c>AggregateTable</c>.</param>
    /// <param name="version">The highest running version keeps the table. It needs no migration.</param>
    /// <exception cref="InvalidOperationException">The entity is no aggregate's table.</exception>
    public static EntityTypeBuilder<TAggregate> HasCodeVersion<TAggregate>(this EntityTypeBuilder<TAggregate> table, int version)
        where TAggregate : class
    {
        RequireAggregate(table, nameof(HasCodeVersion));
        return table.HasAnnotation(AggregateModel.CodeVersionAnnotation, version);
    }

    /// <summary>
    /// Accepts that an aggregate's rows return each <see cref="DateTimeOffset"/> in UTC, and so perhaps on another day. Each such member
    /// then has one column instead of two.
    /// </summary>
    /// <param name="table">The result of <c>AggregateTable</c>.</param>
    /// <exception cref="InvalidOperationException">The entity is no aggregate's table.</exception>
    public static EntityTypeBuilder<TAggregate> StoreTimesInUtc<TAggregate>(this EntityTypeBuilder<TAggregate> table)
        where TAggregate : class
    {
        RequireAggregate(table, nameof(StoreTimesInUtc));
        return table.HasAnnotation(TimeColumns.UtcAnnotation, true);
    }

    /// <summary>
    /// Gives each space its own rows. A new row gets the space of the caller's <see cref="SpaceScope"/>, and queries see only that
    /// space's rows. Both throw outside a scope. Unless the entity's key is generated, the space becomes the key's first part.
    /// </summary>
    /// <param name="entity">The entity, with its key configured.</param>
    /// <param name="column">The property that holds the space. The class need not have it; if it does, leave it null in new rows.</param>
    public static EntityTypeBuilder<TEntity> PerSpace<TEntity>(this EntityTypeBuilder<TEntity> entity, string column = "TenantSpace")
        where TEntity : class
    {
        ArgumentNullException.ThrowIfNull(entity);
        ArgumentException.ThrowIfNullOrWhiteSpace(column);
        SpaceColumn.AddTo(entity, column, isGuarded: !AggregateModel.IsAggregate(entity.Metadata));
        AggregateModel.IndexBySpace(entity, column);
        return entity;
    }

    /// <summary>
    /// Lets a projection of several spaces write to a table without <see cref="PerSpace"/>. Every tenant sees all its rows, and the
    /// projection's <c>ResetAsync</c> must delete only those of the scope's space.
    /// </summary>
    public static EntityTypeBuilder<TEntity> SharedBySpaces<TEntity>(this EntityTypeBuilder<TEntity> entity)
        where TEntity : class
    {
        ArgumentNullException.ThrowIfNull(entity);
        return entity.HasAnnotation(SharedTableGuard.Annotation, true);
    }

    /// <summary>
    /// Gives the rows that an earlier tenant has left in the <see cref="PerSpace"/> tables to the present tenant of the scope's space.
    /// Until those rows are adopted or deleted, queries and saves throw in that space.
    /// </summary>
    /// <param name="db">A context with <see cref="AddActorClusterTables"/>.</param>
    /// <param name="cluster">The host's cluster.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidOperationException">The caller has no <see cref="SpaceScope"/>.</exception>
    public static async Task AdoptSpaceRowsAsync(this DbContext db, IActorCluster cluster, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(db);
        if (cluster is not ActorClusterClient client)
        {
            throw new ArgumentException("pass the host's own cluster, and no mock or wrapper", nameof(cluster));
        }

        var space = SpaceColumn.SpaceFor(db);
        var tenant = await PresentTenants.AskAsync(client, space, cancellationToken).ConfigureAwait(false);
        await new TenantRows(db, space, tenant).ClaimAsync(cancellationToken).ConfigureAwait(false);
    }

    private static void RequireAggregate(EntityTypeBuilder table, string method)
    {
        ArgumentNullException.ThrowIfNull(table);
        if (!AggregateModel.IsAggregate(table.Metadata))
        {
            throw new InvalidOperationException($"call {method} on the result of model.AggregateTable<{table.Metadata.ClrType.Name}>()");
        }
    }
}

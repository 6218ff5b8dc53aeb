using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox, the inbox and projections to an application's model.</summary>
public static class ActorClusterTables
{
    internal const int MaxNameLength = 200;

    /// <summary>Adds four tables whose names begin with <c>ActorCluster</c>. Your migrations create them like your own tables.</summary>
    /// <param name="model">The builder in <c>OnModelCreating</c>.</param>
    /// <param name="schema">The tables' schema; null: the model's default.</param>
    public static ModelBuilder AddActorClusterTables(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);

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
}

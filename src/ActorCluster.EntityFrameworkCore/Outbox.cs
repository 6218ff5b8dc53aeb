using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Relay;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Adds events and starts to a context, so that <c>SaveChanges</c> stores them with your own changes. After the transaction commits, they
/// reach the cluster exactly once, and each key's events in order. <c>AddOutbox</c> registers one instance for all threads.
/// </summary>
/// <remarks>
/// Values are serialized at once. A <see cref="System.Text.Json.JsonException"/> names a member that would be lost. A context whose
/// database has no relay is refused with an <see cref="InvalidOperationException"/>.
/// Messages go to the space of the caller's <see cref="SpaceScope"/>. In a scope, the other methods see only that space's messages.
/// </remarks>
/// <typeparam name="TContext">The application's context.</typeparam>
public sealed class Outbox<TContext>
    where TContext : DbContext
{
    private readonly Database _database;
    private readonly HostCluster _cluster;
    private readonly SpaceRule _spaces;
    private readonly PayloadSerializer _payloads;
    private readonly CommitSignal _signal;
    private readonly RelayedDatabase _relayed;
    private readonly TimeProvider _time;
    private readonly ILogger _log;

    internal Outbox(
        Database database, HostCluster cluster, SpacePattern? spaces, CommitSignal signal, RelayedDatabase relayed, TimeProvider time,
        ILogger log)
    {
        _database = database;
        _cluster = cluster;
        _spaces = new(cluster, spaces);
        _payloads = new(cluster.Client ?? cluster.Api);
        _signal = signal;
        _relayed = relayed;
        _time = time;
        _log = log;
    }

    internal EventHeaders Headers { private get; init; } = new();

    private string? Space => _spaces.Choose($"the outbox of {typeof(TContext).Name}");

    private OrphanRows Orphans => new(_database);

    private OutboxTable Table => new(_database) { Space = SpaceScope.Current is null ? null : Space };

    /// <summary>Adds a declared event to the context's unsaved changes.</summary>
    /// <param name="db">The context.</param>
    /// <param name="key">What the event happened to; may be empty.</param>
    /// <param name="data">The event, whose class belongs to a <see cref="TopicAttribute"/>.</param>
    /// <param name="deliverAt">When the event enters the topic; null: at once.</param>
    [OverloadResolutionPriority(-1)]
    public void Publish(TContext db, string key, object data, DateTimeOffset? deliverAt = null) =>
        Publish(db, DeclaredTopic.NameFor(data), key, data, deliverAt);

    /// <summary>Adds an object to the context's unsaved changes, as an event whose type is the name of its class.</summary>
    /// <param name="db">The context.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="key">What the event happened to; may be empty.</param>
    /// <param name="data">The object. An <see cref="ITopicHandler{T}"/> of its class receives it.</param>
    /// <param name="deliverAt">When the event enters the topic; null: at once.</param>
    /// <exception cref="ArgumentException">The object is a collection, a string, a number or of an anonymous class.</exception>
    public void Publish(TContext db, string topic, string key, object data, DateTimeOffset? deliverAt = null) =>
        Publish(db, topic, NewEvent.For(key, data), deliverAt);

    /// <summary>Adds an event to the context's unsaved changes.</summary>
    /// <param name="db">The context.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="event">The event. It needs no message ID.</param>
    /// <param name="deliverAt">When the event enters the topic; null: at once.</param>
    public void Publish(TContext db, string topic, NewEvent @event, DateTimeOffset? deliverAt = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(@event);
        @event.RefuseKeyAsTopic(topic);
        var row = OutboxMessages.RowOf(topic, Headers.Collect()?.AddTo(@event) ?? @event, _payloads.SerializeData(@event), Space);
        row.DeliverAtUnixMs = deliverAt?.ToUnixTimeMilliseconds();
        Add(db, row);
    }

    /// <summary>Adds the start of a saga to the context's unsaved changes.</summary>
    /// <param name="db">The context.</param>
    /// <param name="definition">The name of a definition that the nodes know.</param>
    /// <param name="input">The saga's input; null: an empty object.</param>
    /// <param name="id">The saga's ID; null: a random one.</param>
    /// <returns>The saga's ID.</returns>
    public string StartSaga(TContext db, string definition, object? input = null, string? id = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(definition);
        var key = id ?? $"{Guid.NewGuid():N}";
        var data = input is null ? null : _payloads.SerializeSagaInput(input).Span.ToArray();
        Add(db, OutboxMessages.StartOf(MessageKind.Saga, definition, key, version: null, data), hasRandomKey: id is null);
        return key;
    }

    /// <summary>Adds the start of a workflow to the context's unsaved changes.</summary>
    /// <param name="db">The context.</param>
    /// <param name="name">The workflow's name.</param>
    /// <param name="input">The input; null for none.</param>
    /// <param name="id">The instance's ID; null: a random one.</param>
    /// <param name="version">The workflow's version; null for none.</param>
    /// <returns>The instance's ID.</returns>
    public string StartWorkflow(TContext db, string name, object? input = null, string? id = null, string? version = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var key = id ?? $"{Guid.NewGuid():N}";
        var data = input is null ? null : _payloads.SerializeWorkflowInput(input).Span.ToArray();
        var row = OutboxMessages.StartOf(MessageKind.Workflow, name, key, version, data, Headers.Collect()?.PassedOn);
        Add(db, row, hasRandomKey: id is null);
        return key;
    }

    /// <summary>
    /// Waits until the messages that were committed before this call have reached the cluster, except parked ones and those behind them.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait, which otherwise lasts as long as an outage.</param>
    public async Task FlushAsync(CancellationToken cancellationToken = default)
    {
        await HideEarlierTenantsAsync(cancellationToken).ConfigureAwait(false);
        if (await Table.GetLastSendableIdAsync(cancellationToken).ConfigureAwait(false) is { } last)
        {
            _signal.Set();
            await Polling.UntilAsync(
                async () => !await Table.HasSendableAsync(last, cancellationToken).ConfigureAwait(false), _time, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Lists up to 100 messages that the cluster has refused, by ID. Each holds back the later events of its key.</summary>
    /// <param name="afterId">The last ID of the previous page.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public async Task<IReadOnlyList<ParkedMessage>> ListParkedAsync(long afterId = 0, CancellationToken cancellationToken = default)
    {
        await HideEarlierTenantsAsync(cancellationToken).ConfigureAwait(false);
        return
        [
            .. from stored in await Table.ReadParkedAsync(afterId, limit: 100, cancellationToken).ConfigureAwait(false)
               let space = PackedRows.SpaceOf(stored.Target)
               let row = PackedRows.Unpack(stored)
               let createdAt = DateTimeOffset.FromUnixTimeMilliseconds(row.CreatedAtUnixMs)
               select new ParkedMessage(row.Id, row.Target, row.Key ?? "", row.Data ?? [], createdAt, row.Error ?? "") { Space = space },
        ];
    }

    /// <summary>
    /// Sends a parked message again, followed by the events that it has held back. A message that was parked as an earlier tenant's stays
    /// parked: see <see cref="AdoptAsync"/>.
    /// </summary>
    /// <returns>False if no parked message has this ID, or if it is an earlier tenant's.</returns>
    public async Task<bool> RetryAsync(long id, CancellationToken cancellationToken = default) =>
        await FindOrphanAsync(id, cancellationToken).ConfigureAwait(false) is null
        && await UnparkAsync(id, MessageState.Pending, cancellationToken).ConfigureAwait(false);

    /// <summary>Sends an earlier tenant's parked message to the space that has the name now. Call it outside a scope.</summary>
    /// <returns>False if no such message has this ID.</returns>
    /// <exception cref="ActorClusterException">No space of that name serves.</exception>
    public async Task<bool> AdoptAsync(long id, CancellationToken cancellationToken = default)
    {
        if (await FindOrphanAsync(id, cancellationToken).ConfigureAwait(false) is not { } row)
        {
            return false;
        }

        var tenant = await Tenancy.RequireAsync(_cluster, PackedRows.SpaceOf(row.Target)!, _time, cancellationToken).ConfigureAwait(false);
        var changed = await Orphans.AdoptAsync(row, tenant, cancellationToken).ConfigureAwait(false);
        _signal.Set();
        return changed > 0;
    }

    /// <summary>Deletes a parked message, and releases the events that it has held back.</summary>
    /// <returns>False if no parked message has this ID.</returns>
    public async Task<bool> DiscardAsync(long id, CancellationToken cancellationToken = default) =>
        await FindOrphanAsync(id, cancellationToken).ConfigureAwait(false) is null
            ? await UnparkAsync(id, MessageState.Discarded, cancellationToken).ConfigureAwait(false)
            : await Orphans.DeleteAsync(id, cancellationToken).ConfigureAwait(false) > 0;

    /// <summary>
    /// Deletes the messages of a deleted space, which otherwise wait for its restore. If another tenant has the name by now, only the
    /// earlier tenants' parked messages are deleted.
    /// </summary>
    /// <returns>How many there were.</returns>
    /// <exception cref="InvalidOperationException">The space exists, and no earlier tenant has left messages.</exception>
    public async Task<int> DiscardSpaceAsync(string space, CancellationToken cancellationToken = default)
    {
        try
        {
            var tenant = await Tenancy.RequireAsync(_cluster, space, _time, cancellationToken).ConfigureAwait(false);
            await Orphans.SetAsideParkedAsync(space, tenant, cancellationToken).ConfigureAwait(false);
        }
        catch (ActorClusterException gone) when (gone.Code is ErrorCodes.Invalid or ErrorCodes.PermissionDenied)
        {
            return await new OutboxTable(_database) { Space = space }.DeleteAllAsync(cancellationToken).ConfigureAwait(false)
                + await Orphans.DeleteAllAsync(space, cancellationToken).ConfigureAwait(false);
        }

        var deleted = await Orphans.DeleteAllAsync(space, cancellationToken).ConfigureAwait(false);
        return deleted > 0 ? deleted : throw new InvalidOperationException($"space '{space}' exists, so its messages are still sent");
    }

    private Task<OutboxRow?> FindOrphanAsync(long id, CancellationToken cancellation) =>
        Table.Space is null ? Orphans.FindAsync(id, cancellation) : Task.FromResult<OutboxRow?>(null);

    /// <summary>In a scope, takes earlier tenants' parked messages out of the space's rows. Its relay may have had no cause yet.</summary>
    private async Task HideEarlierTenantsAsync(CancellationToken cancellation)
    {
        if (Table.Space is { } space && await Table.CountParkedAsync(cancellation).ConfigureAwait(false) > 0)
        {
            var tenant = await Tenancy.RequireAsync(_cluster, space, _time, cancellation).ConfigureAwait(false);
            await Orphans.SetAsideParkedAsync(space, tenant, cancellation).ConfigureAwait(false);
        }
    }

    private void Add(TContext db, OutboxRow row, bool hasRandomKey = false)
    {
        ArgumentNullException.ThrowIfNull(db);
        var message = new AddedMessage(row, hasRandomKey, Space);
        var unsaved = UnsavedRows.Of(db, _log);
        SaveOrder.Place(row, unsaved.Last, _time.GetUtcNow());
        PackedRows.PackIfNeeded(db, row, Space);
        row.Freeze();

        var entry = db.Add(row);
        try
        {
            if (!entry.Property(nameof(OutboxRow.Id)).IsTemporary)
            {
                throw new InvalidOperationException(
                    "the outbox needs IDs from the database to keep events in order: apply UseHiLo to your entities, not to the model");
            }

            _relayed.Require(db);
        }
        catch
        {
            entry.State = EntityState.Detached;
            throw;
        }

        unsaved.Add(message);
        _signal.ExpectCommitOf(db);
    }

    private async Task<bool> UnparkAsync(long id, MessageState state, CancellationToken cancellation)
    {
        await HideEarlierTenantsAsync(cancellation).ConfigureAwait(false);
        var changed = await Table.UnparkAsync(id, state, cancellation).ConfigureAwait(false);
        _signal.Set();
        return changed > 0;
    }
}

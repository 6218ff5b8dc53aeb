using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Moves an outbox's rows to the cluster exactly once, without a lock, a clock or the duplicate window. Two invariants ensure that:
/// <list type="number">
/// <item>The commit that sends a batch also appends its <see cref="BatchMarker"/>, and expects the marker that the relay read.</item>
/// <item>A relay deletes the rows of that marker before it reads its batch.</item>
/// </list>
/// <code>
/// A reads marker m0, sends rows 1-3 with m0 → m1, and dies
/// B reads marker m1, deletes rows 1-3, and sends row 4 with m1 → m2
/// C read m0 and rows 1-3 before a long pause. Its commit expects m0, so the cluster refuses it
/// </code>
/// </summary>
internal sealed class OutboxRelay(
    Database database, RelayedDatabase relayed, HostCluster cluster, CommitSignal signal, TimeSpan pollInterval, OutboxMetrics metrics,
    TimeProvider time, ILoggerFactory loggers, OutboxTable table)
    : Worker($"outbox of {database.Name}{(table.Space is null ? "" : $" for space {table.Space}")}", database, time, loggers)
{
    private const int FirstBatchRows = 64;
    private const int MaxBatchRows = 1000;

    private static readonly TimeSpan StandbyInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(1);

    private readonly OutboxTable _table = table;
    private Tenancy? _tenant;
    private long? _countedAt;
    private bool _hasIdentity;

    public override WorkProblem? Problem => base.Problem
        ?? (_table.Space is null && metrics.Parked is > 0 and var parked ? new(ProblemCause.Work, $"parked messages: {parked}") : null);

    public override (PartKind Kind, string Name)? Part => (PartKind.Outbox, Database.Name);

    private bool IsCountDue => _countedAt is not { } at || PollingTime.GetElapsedTime(at) >= CountInterval;

    /// <summary>A relay for the rows of one space, which has its markers in that space. It runs only when it is signalled.</summary>
    public OutboxRelay For(string space, CommitSignal wake, ILoggerFactory logs) => new(
        Database, relayed, cluster, wake, Timeout.InfiniteTimeSpan, metrics, Time, logs, new(Database) { Space = space });

    public override void Validate() => Database.Validate(relayed.Accept);

    protected override async Task WorkAsync(CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        if (!_hasIdentity)
        {
            // The identity also tells writers that this database has a relay.
            await _table.GetIdentityAsync(stop);
            _hasIdentity = true;
        }

        if (await HasWorkAsync(stop))
        {
            var markers = new MarkerTopic(_tenant?.Cluster ?? cluster.Api, await _table.GetIdentityAsync(stop));
            try
            {
                await RecoverAsync(markers, stop);
                await DrainAsync(markers, stop);
            }
            catch (ActorClusterException overtaken) when (overtaken.Code == ErrorCodes.Conflict)
            {
                if (await StandByAsync(markers, stop))
                {
                    return;
                }

                throw;
            }
        }

        await ReportProgressAsync(stop);
        await signal.WaitAsync(pollInterval, PollingTime, stop);
    }

    /// <summary>Whether sending the same rows again would fail again. A full or unreachable cluster is no fault of a row.</summary>
    private static bool IsRefusal(ActorClusterException failure) => failure.Code
        is ErrorCodes.Invalid or ErrorCodes.NotFound or ErrorCodes.Conflict or ErrorCodes.TooLarge or ErrorCodes.PermissionDenied;

    /// <summary>A trigger, a security policy or a cache can keep rows in sight. Going on would send them again and again.</summary>
    private static InvalidOperationException NotDeleted() => new("rows that were sent and deleted are still in the outbox's table");

    /// <summary>A space's relay first learns the tenant. All requests of the round then need that incarnation of the space.</summary>
    private async Task<bool> HasWorkAsync(CancellationToken stop)
    {
        if (_table.Space is { } space)
        {
            if (!await _table.HasUnparkedAsync(stop))
            {
                return false;
            }

            WaitsFor(TheCluster);
            var tenant = await Tenancy.RequireAsync(cluster, space, Time, stop);
            WaitsFor(TheDatabase);
            if (tenant.SinceUnixMs != _tenant?.SinceUnixMs)
            {
                await new OrphanRows(Database).SetAsideParkedAsync(space, tenant, stop);
            }

            _tenant = tenant;
        }

        return await _table.HasSendableAsync(long.MaxValue, stop);
    }

    private async Task RecoverAsync(MarkerTopic markers, CancellationToken stop)
    {
        WaitsFor(TheCluster);
        if (await markers.ReadAsync(stop) is not { } sent)
        {
            await markers.LimitAsync(Log, stop);
            return;
        }

        WaitsFor(TheDatabase);
        if (await _table.ContainsAsync(sent, stop))
        {
            await _table.DeleteAsync(sent, stop);
            if (await _table.ContainsAsync(sent, stop))
            {
                throw NotDeleted();
            }
        }
    }

    private async Task<List<OutboxRow>> ReadBatchAsync(int limit, List<OutboxRow> sent, CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        var rows = await _table.ReadSendableAsync(limit, sent, stop);
        while (_tenant is not null && await new OrphanRows(Database).SetAsideAsync(_table.Space!, _tenant, rows, stop) is > 0 and var count)
        {
            Log.LogError("The {Worker} has parked {Count} messages of an earlier tenant until you adopt or discard them", Name, count);
            WaitsFor(TheDatabase);
            rows = await _table.ReadSendableAsync(limit, sent, stop);
        }

        if (rows.IntersectBy(sent.Select(row => (row.Id, row.Nonce)), row => (row.Id, row.Nonce)).Any())
        {
            throw NotDeleted();
        }

        return OutboxMessages.TakeBatch(rows.ConvertAll(PackedRows.Unpack));
    }

    /// <summary>The limit follows the last batch, so that few large rows are read in vain, and halving finds a refused row.</summary>
    private async Task DrainAsync(MarkerTopic markers, CancellationToken stop)
    {
        List<OutboxRow> sent = [];
        for (var limit = FirstBatchRows; await ReadBatchAsync(limit, sent, stop) is [_, ..] batch;)
        {
            try
            {
                WaitsFor(TheCluster);
                var marker = await markers.SendAsync(batch, stop);
                WaitsFor(TheDatabase);
                await _table.DeleteAsync(marker, stop);
                sent = batch;
                metrics.RecordSent(batch);
                limit = Math.Min(4 * batch.Count, MaxBatchRows);
            }
            catch (ActorClusterException refusal) when (IsRefusal(refusal))
            {
                // An empty batch fails too if the cause is not a row, but a newer marker or a missing permission for its topic.
                await markers.SendAsync([], stop);
                limit = Math.Max(batch.Count / 2, 1);
                if (batch is [var refused])
                {
                    await ParkAsync(refused, refusal, stop);
                }
            }

            await ReportProgressAsync(stop);
        }
    }

    private async Task ParkAsync(OutboxRow row, ActorClusterException refusal, CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        await _table.ParkAsync(row.Id, refusal.Message, stop);
        _countedAt = null;
        Log.LogError(
            "The {Worker} has parked message {Id} for '{Target}' until you retry or discard it: {Reason}",
            Name, row.Id, row.Target, refusal.Message);
    }

    /// <summary>Leaves the work to another instance for as long as that instance sends batches.</summary>
    /// <returns>False if no other instance has sent one.</returns>
    private async Task<bool> StandByAsync(MarkerTopic markers, CancellationToken stop)
    {
        var own = markers.Offset;
        for (var seen = own; ; seen = markers.Offset)
        {
            WaitsFor(TheCluster);
            await markers.ReadAsync(stop);
            if (markers.Offset == seen)
            {
                return seen != own;
            }

            await ReportProgressAsync(stop);
            await Task.Delay(StandbyInterval, PollingTime, stop);
        }
    }

    private async Task ReportProgressAsync(CancellationToken stop)
    {
        WaitsFor(TheDatabase);

        // The host's first relay counts for all spaces.
        if (_table.Space is null && (metrics.Parked > 0 || IsCountDue))
        {
            metrics.Parked = await new OutboxTable(Database).CountParkedAsync(stop);
            _countedAt = PollingTime.GetTimestamp();
        }

        Succeeded();
    }
}

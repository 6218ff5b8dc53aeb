using System.Data.Common;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Ties a context's tables, projections, outbox and inbox to one cluster and its restores, by a row among the projections. Without it,
/// tables would take an empty cluster for one that has lost everything, and delete their rows. Thread-safe.
/// </summary>
/// <param name="database">The context's database.</param>
/// <param name="cluster">Gets the host's client; null for a mock, which has no ancestry.</param>
/// <param name="log">Takes a line for each adoption.</param>
internal sealed class DatabaseAncestry(Database database, Func<ActorClusterClient?> cluster, ILogger log) : IClusterMemory
{
    public const string Setting = $"ActorClusterService:{ActorClusterServiceOptions.AdoptCluster}";

    /// <summary>A database that is down must not delay a host's start for long.</summary>
    private static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(3);

    private readonly string _name = RowNameOf(database.Name);

    /// <summary>It stays true, because the client itself refuses any other cluster from then on.</summary>
    private volatile bool _isRecorded;
    private volatile string? _problem;

    public string? Problem => _problem;

    /// <summary>The value of <see cref="Setting"/>.</summary>
    public string? Adopted { get; init; }

    /// <summary>For a database without the row: whether its projections, if it has any, can stem from the host's cluster.</summary>
    public required Func<CancellationToken, Task<bool>> HasKnownPositionAsync { get; init; }

    public static string RowNameOf(string context) => $"#ancestry:{context}";

    public async Task CompareAsync(CancellationToken cancellation)
    {
        if (_isRecorded || cluster()?.Calls is not { } calls)
        {
            return;
        }

        var ancestry = await ReadAsync(calls, cancellation).ConfigureAwait(false);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(CompareTimeout);
        try
        {
            _problem = await database.ReadIfMigratedAsync(token => FindProblemAsync(calls, ancestry, token), timeout.Token)
                .ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is DbException or InvalidOperationException || IsOwnTimeout(cause))
        {
            log.LogDebug(cause, "The database of {Context} is compared with the cluster before its first use", database.Name);
        }

        bool IsOwnTimeout(Exception cause) => cause is OperationCanceledException && !cancellation.IsCancellationRequested;
    }

    /// <summary>Call it before each kind of work that changes the database or reads it for the cluster.</summary>
    /// <exception cref="ActorClusterException">The database belongs to another cluster.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        if (_isRecorded || cluster()?.Calls is not { } calls)
        {
            return;
        }

        var ancestry = await ReadAsync(calls, cancellation).ConfigureAwait(false);
        _problem = await FindProblemAsync(calls, ancestry, cancellation).ConfigureAwait(false);
        if (_problem is { } problem)
        {
            throw new ActorClusterException(ErrorCodes.Conflict, problem);
        }

        if (!IsTestHost(calls) && !await TryRecordAsync(ancestry, cancellation).ConfigureAwait(false))
        {
            // Another instance has recorded another cluster meanwhile.
            await RequireAsync(cancellation).ConfigureAwait(false);
        }

        _isRecorded = true;
    }

    /// <summary>Each test has a new cluster, and tests may share a database. So a test host respects a record, but makes none.</summary>
    private static bool IsTestHost(ClusterCalls calls) => calls.Skipping is not null;

    private static async Task<ulong> ReadAsync(ClusterCalls calls, CancellationToken cancellation)
    {
        var reply = await calls.InSpace(null).GetAsync(AncestryReply.Path, cancellation).ConfigureAwait(false);
        return ulong.Parse(reply.Read<AncestryReply>().Ancestry, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    private bool IsAdopted(ulong ancestry) =>
        string.Equals(Adopted?.Trim(), AncestryTracker.TextOf(ancestry), StringComparison.OrdinalIgnoreCase);

    private async Task<string?> FindProblemAsync(ClusterCalls calls, ulong ancestry, CancellationToken cancellation)
    {
        var row = await database.UseAsync(db => Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation)).ConfigureAwait(false);
        var isOwn = IsAdopted(ancestry) || (row is null
            ? IsTestHost(calls) || await HasKnownPositionAsync(cancellation).ConfigureAwait(false)
            : (ulong)row.Position == ancestry);
        var known = row is null ? "a cluster with other events" : $"cluster {AncestryTracker.TextOf((ulong)row.Position)}";
        var found = AncestryTracker.TextOf(ancestry);
        return isOwn ? null : $"the database of {database.Name} belongs to {known}, but this is the unrelated cluster {found}. "
            + $"Bring the first one's data back or restore it. To start over and let tables drop their rows, set {Setting}={found}";
    }

    private async Task<bool> TryRecordAsync(ulong ancestry, CancellationToken cancellation)
    {
        var id = (long)ancestry;
        var added = new ProjectionRow { Name = _name, Position = id };
        var row = await database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false);
        if (row.Position == id || !IsAdopted(ancestry))
        {
            return row.Position == id;
        }

        await database.UseAsync(db =>
            Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(each => each.Position, id), cancellation))
            .ConfigureAwait(false);
        log.LogWarning("The database of {Context} now belongs to cluster {Cluster}", database.Name, AncestryTracker.TextOf(ancestry));
        return true;
    }

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var name = _name;
        return rows.Where(row => row.Name == name);
    }
}

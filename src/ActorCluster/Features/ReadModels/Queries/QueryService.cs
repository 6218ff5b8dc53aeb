using System.Collections.ObjectModel;
using ActorCluster.ReadModels.Queries;

namespace ActorCluster.ReadModels;

/// <summary>What a query gave.</summary>
/// <param name="Columns">Their names.</param>
/// <param name="Rows">Each value a string, a long, a double, a byte[] or null; with PostgreSQL also a decimal.</param>
/// <param name="IsTruncated">There are more rows than were asked for.</param>
internal sealed record QueryTable(IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<object?>> Rows, bool IsTruncated)
{
    /// <summary>The read on which the rows rest: they show all events that it could see. Null for a database without its node.</summary>
    public ReadAnswer? Proof { get; init; }

    /// <summary>In a local read: the read models that are paused or stand still, so that the rows lack their latest changes.</summary>
    public IReadOnlyList<string> Stale { get; init; } = [];

    /// <inheritdoc cref="Client.QueryTable.Skipped"/>
    public IReadOnlyDictionary<string, long> Skipped { get; init; } = ReadOnlyDictionary<string, long>.Empty;
}

/// <summary>
/// Answers SQL from this node's read models: one SELECT at a time, on a connection that cannot write, for a limited time.
/// Safe for use by many threads at once.
/// </summary>
/// <param name="databaseFile">This node's read-models.db.</param>
/// <param name="timeout">A query that takes longer is stopped.</param>
internal sealed class QueryService(string databaseFile, TimeSpan timeout)
{
    private readonly ReadModelParts? _parts;

    /// <summary>Queries that wait for the projections of a node.</summary>
    public QueryService(string databaseFile, TimeSpan timeout, ReadModelParts parts)
        : this(databaseFile, timeout) => (_parts, Controls) = (parts, new ReadModelControls(parts));

    /// <summary>Shows, rebuilds, pauses and resumes the read models of all members.</summary>
    /// <exception cref="InvalidOperationException">This is a database without its node.</exception>
    public ReadModelControls Controls => field ?? throw new InvalidOperationException("a database without its node has no controls");

    /// <summary>The texts and blobs of an answer, which the node has in memory, have no more bytes than this.</summary>
    internal long MaxBytes { get; init; } = 256 << 20;

    /// <summary>How this node's read models stand, by name; nothing for a database without its node.</summary>
    public IReadOnlyList<ReadModelStatus> Status() =>
        _parts is null ? [] : [.. _parts.Progress.Status().OrderBy(model => model.Name, StringComparer.Ordinal)];

    /// <exception cref="QueryRefusedException">The query is wrong, or exceeds a limit.</exception>
    /// <exception cref="QueryDeniedException">It reads more than the rights allow.</exception>
    internal async Task<QueryTable> RunAsync(
        string sql, IReadOnlyDictionary<string, object?>? values, int maxRows, ReadDemand level, QueryRights rights, CancellationToken stop)
    {
        if (sql.Contains('\0'))
        {
            throw new QueryRefusedException("there is a zero character in the statement");
        }

        if (_parts is null ? !File.Exists(databaseFile) : _parts.Progress.Models.Count == 0 && BuiltInTables.NamedIn(sql).Count == 0)
        {
            throw new QueryRefusedException("this node has no read models: none is declared under actorcluster.read-models");
        }

        var request = new SqlRequest(
            sql.TrimStart('\uFEFF'), values ?? new Dictionary<string, object?>(), maxRows, MaxBytes, timeout, stop);
        if (_parts is not null)
        {
            return await new FreshQuery(_parts, request with { Values = _parts.Values }, level, rights).RunAsync();
        }

        await using var session = new SqliteQuery(databaseFile, request);
        await session.TablesAsync();
        return await session.RunAsync();
    }
}

using System.ComponentModel;
using ActorCluster.Compatibility;
using ActorCluster.Core;
using ActorCluster.ReadModels.Queries;

namespace ActorCluster.ReadModels;

/// <summary>Answers SQL from this node's read models. Safe for use by many threads at once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReadModelQueries : IReadModels
{
    private readonly QueryService _service;
    private readonly RefusalLog _refusals;

    /// <summary>Returns the service of the <see cref="ScopedSpace"/>; null outside of one.</summary>
    private readonly Func<QueryService?>? _inScope;

    /// <summary>Queries a database without its node.</summary>
    /// <param name="databaseFile">A node's read-models.db.</param>
    /// <param name="timeout">A query that takes longer is stopped.</param>
    public ReadModelQueries(string databaseFile, TimeSpan timeout)
        : this(new QueryService(databaseFile, timeout))
    {
    }

    internal ReadModelQueries(QueryService service, RefusalLog? refusals = null, Func<QueryService?>? inScope = null)
    {
        _service = service;
        _refusals = refusals ?? RefusalLog.None;
        _inScope = inScope;
    }

    private QueryService Service => _inScope?.Invoke() ?? _service;

    /// <inheritdoc cref="QueryService.Controls"/>
    public ReadModelControls Controls => Service.Controls;

    /// <inheritdoc cref="QueryService.Status"/>
    public IReadOnlyList<ReadModelStatus> Status() => Service.Status();

    /// <summary>Answers one SELECT with all that was acknowledged before: see the other overload.</summary>
    /// <param name="sql">The statement.</param>
    /// <param name="parameters">Values by parameter name ($name, @name or :name); may be null.</param>
    /// <param name="maxRows">At most so many rows.</param>
    /// <param name="cancellationToken">Stops the query.</param>
    /// <returns>The table, or why there is none.</returns>
    /// <exception cref="ReadUnavailableException">As there.</exception>
    public Task<(QueryTable? Table, Rejection? Rejection)> QueryAsync(
        string sql, IReadOnlyDictionary<string, object?>? parameters, int maxRows, CancellationToken cancellationToken) =>
        QueryAsync(sql, parameters, maxRows, Consistency.Linearizable, cancellationToken);

    /// <summary>Answers one SELECT, as fresh as <paramref name="level"/> asks for.</summary>
    /// <param name="sql">The statement.</param>
    /// <param name="parameters">Values by parameter name ($name, @name or :name); may be null.</param>
    /// <param name="maxRows">At most so many rows.</param>
    /// <param name="level">The query waits until the projections have passed every event that a read of this level would see.</param>
    /// <param name="cancellationToken">Stops the query.</param>
    /// <returns>The table, or why there is none.</returns>
    /// <exception cref="ReadUnavailableException">No leader confirmed the read in time, or a projection is too far behind.</exception>
    public async Task<(QueryTable? Table, Rejection? Rejection)> QueryAsync(
        string sql, IReadOnlyDictionary<string, object?>? parameters, int maxRows, ReadDemand level, CancellationToken cancellationToken)
    {
        try
        {
            var running = Task.Run(() => Service.RunAsync(sql, parameters, maxRows, level, default, cancellationToken), cancellationToken);
            return (await running, null);
        }
        catch (QueryRefusedException refusal)
        {
            _refusals.Warn("SQL", Machine.Wire.Failure.Types.Code.Invalid, refusal.Message);
            return (null, new Rejection(RejectionReason.Invalid, refusal.Message));
        }
    }
}

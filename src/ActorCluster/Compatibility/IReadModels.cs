using System.ComponentModel;
using ActorCluster.Core;

namespace ActorCluster.ReadModels;

/// <summary>SQL on a node's read models, for programs that have them injected. <see cref="ReadModelQueries"/> says more.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReadModels
{
    /// <inheritdoc cref="ReadModelQueries.QueryAsync(string, IReadOnlyDictionary{string, object?}?, int, ReadDemand, CancellationToken)"/>
    Task<(QueryTable? Table, Rejection? Rejection)> QueryAsync(
        string sql, IReadOnlyDictionary<string, object?>? parameters, int maxRows, ReadDemand level, CancellationToken cancellationToken);
}

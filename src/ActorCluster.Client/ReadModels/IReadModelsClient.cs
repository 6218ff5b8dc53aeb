namespace ActorCluster.Client;

/// <summary>Queries the read models, and controls them at all nodes. Each call can throw <see cref="ActorClusterException"/>.</summary>
public interface IReadModelsClient
{
    /// <summary>Runs one SELECT.</summary>
    /// <param name="sql">With parameters such as <c>$id</c>.</param>
    /// <param name="parameters">Their values: an object such as <c>new { id = 7 }</c>, or a dictionary.</param>
    /// <param name="maxRows">Accepts an answer that is cut after so many rows. Without it, a result beyond the node's limit throws.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task<QueryTable> QueryAsync(
        string sql, object? parameters = null, int? maxRows = null, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>How all read models stand at all nodes.</summary>
    Task<ReadModelReports> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>How one read model stands at all nodes.</summary>
    Task<ReadModelReports> GetAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Begins to build new tables beside the old ones, which answer queries until the swap. It ends a pause.</summary>
    /// <param name="name">The read model.</param>
    /// <param name="force">Also if its source has lost events, which the new tables will lack.</param>
    /// <param name="cancellationToken">Gives up the call, not the rebuild.</param>
    Task<ReadModelReports> RebuildAsync(string name, bool force = false, CancellationToken cancellationToken = default);

    /// <summary>Stops a read model until it is resumed, also across restarts.</summary>
    Task<ReadModelReports> PauseAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Lets a paused read model go on.</summary>
    Task<ReadModelReports> ResumeAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Passes over the event at which a read model stands still, and counts it as skipped.</summary>
    Task<ReadModelReports> SkipAsync(string name, CancellationToken cancellationToken = default);
}

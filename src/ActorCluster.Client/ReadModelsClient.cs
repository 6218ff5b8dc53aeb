using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>Queries the read models, and controls them at all nodes. Each call can throw <see cref="ActorClusterException"/>.</summary>
public sealed class ReadModelsClient
{
    private readonly ClusterCalls _calls;

    internal ReadModelsClient(ClusterCalls calls) => _calls = calls;

    /// <summary>Runs one SELECT.</summary>
    /// <param name="sql">With parameters such as <c>$id</c>.</param>
    /// <param name="parameters">Their values: an object such as <c>new { id = 7 }</c>, or a dictionary.</param>
    /// <param name="maxRows">The answer is cut after so many rows; null: as many as the node allows.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<QueryTable> QueryAsync(
        string sql, object? parameters = null, int? maxRows = null, ReadLevel? level = null, CancellationToken cancellationToken = default)
    {
        var request = new ApiRequest(HttpMethod.Post, "/v1/query", Json.Of(new { sql, parameters, maxRows }).Span.ToArray(), level);
        return new QueryTable(await _calls.SendAsync(request, Repetition.Read, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>How all read models stand at all nodes.</summary>
    public Task<ReadModelReports> ListAsync(CancellationToken cancellationToken = default) =>
        SendAsync("/v1/read-models", Repetition.Read, cancellationToken);

    /// <summary>How one read model stands at all nodes.</summary>
    public Task<ReadModelReports> GetAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(PathOf(name), Repetition.Read, cancellationToken);

    /// <summary>Begins to build new tables beside the old ones, which answer queries until the swap. It ends a pause.</summary>
    /// <param name="name">The read model.</param>
    /// <param name="force">Also if its source has lost events, which the new tables will lack.</param>
    /// <param name="cancellationToken">Gives up the call, not the rebuild.</param>
    public Task<ReadModelReports> RebuildAsync(string name, bool force = false, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/rebuild?force={force}", Repetition.OnlyIfNotDone, cancellationToken);

    /// <summary>Stops a read model until it is resumed, also across restarts.</summary>
    public Task<ReadModelReports> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/pause", Repetition.Idempotent, cancellationToken);

    /// <summary>Lets a paused read model go on.</summary>
    public Task<ReadModelReports> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/resume", Repetition.Idempotent, cancellationToken);

    /// <summary>Passes over the event at which a read model stands still, and counts it as skipped.</summary>
    public Task<ReadModelReports> SkipAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/skip", Repetition.OnlyIfNotDone, cancellationToken);

    private static string PathOf(string name) => $"/v1/read-models/{ApiRequest.Escape("read model", name)}";

    private async Task<ReadModelReports> SendAsync(string path, Repetition repetition, CancellationToken cancellation)
    {
        var request = new ApiRequest(repetition == Repetition.Read ? HttpMethod.Get : HttpMethod.Post, path);
        return Json.Read<ReadModelReports>(Json.Raw(await _calls.SendAsync(request, repetition, cancellation).ConfigureAwait(false)))!;
    }
}

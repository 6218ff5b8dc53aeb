using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="IReadModelsClient" />
internal sealed class ReadModelsClient : IReadModelsClient
{
    internal const string ListPath = "/v1/read-models";

    private readonly ClusterCalls _calls;

    internal ReadModelsClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc />
    public async Task<QueryTable> QueryAsync(
        string sql, object? parameters = null, int? maxRows = null, ReadLevel? level = null, CancellationToken cancellationToken = default)
    {
        var body = Json.Of(new { sql, parameters = Json.Parse("parameters", SqlValues.Of(_calls.Values).Write(parameters)), maxRows });

        // The table refuses its rows until the caller has accepted what they lack.
        var request = new ApiRequest(HttpMethod.Post, "/v1/query?acceptIncomplete=true", body, level);

        // Each node has its own copy of the tables, so a query that is fresh at any node spares the leader.
        var calls = level is null || level.NeedsLeader ? _calls.WithoutLeaders() : _calls;
        var response = await calls.SendAsync(request, Repetition.Read, cancellationToken).ConfigureAwait(false);
        return new(response) { Values = _calls.Values, WantedRows = maxRows ?? int.MaxValue };
    }

    /// <inheritdoc />
    public Task<ReadModelReports> ListAsync(CancellationToken cancellationToken = default) =>
        SendAsync(ListPath, Repetition.Read, cancellationToken);

    /// <inheritdoc />
    public Task<ReadModelReports> GetAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(PathOf(name), Repetition.Read, cancellationToken);

    /// <inheritdoc />
    public Task<ReadModelReports> RebuildAsync(string name, bool force = false, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/rebuild?force={force}", Repetition.OnlyIfNotDone, cancellationToken);

    /// <inheritdoc />
    public Task<ReadModelReports> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/pause", Repetition.Idempotent, cancellationToken);

    /// <inheritdoc />
    public Task<ReadModelReports> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/resume", Repetition.Idempotent, cancellationToken);

    /// <inheritdoc />
    public Task<ReadModelReports> SkipAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync($"{PathOf(name)}/skip", Repetition.OnlyIfNotDone, cancellationToken);

    private static string PathOf(string name) => $"/v1/read-models/{ApiRequest.Escape("read model", name)}";

    private async Task<ReadModelReports> SendAsync(string path, Repetition repetition, CancellationToken cancellation)
    {
        var request = new ApiRequest(repetition == Repetition.Read ? HttpMethod.Get : HttpMethod.Post, path);
        var reports = await _calls.WithoutLeaders().SendAsync(request, repetition, cancellation).ConfigureAwait(false);
        return reports.Read<ReadModelReports>();
    }
}

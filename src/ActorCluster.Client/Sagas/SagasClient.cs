using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ISagasClient" />
internal sealed class SagasClient : ISagasClient
{
    internal const string Route = "/v1/sagas";
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(50, 1000);

    private readonly ClusterCalls _calls;

    internal SagasClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc />
    public Task<string> StartAsync(
        string definition, object? input = null, string? id = null, CancellationToken cancellationToken = default) =>
        StartWithAsync(definition, input, new SagaOptions { Id = id }, cancellationToken);

    /// <inheritdoc />
    public async Task<string> StartWithAsync(
        string definition, object? input, SagaOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(definition);
        var id = options.Id ?? Guid.CreateVersion7().ToString("N");
        var nameOrJson = definition.AsSpan().TrimStart().StartsWith('{') ? (object)Json.Parse("definition", definition) : definition;
        var body = Json.Of(new { id, options.StartAt, options.Version, definition = nameOrJson, input = InputOf(input) });
        var request = new ApiRequest(HttpMethod.Post, Route, body);
        await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <inheritdoc />
    public async Task<Saga?> GetAsync(string id, ReadLevel? level = null, CancellationToken cancellationToken = default) =>
        await _calls.FindAsync(PathOf(id), cancellationToken, level).ConfigureAwait(false) is { } found ? SagaOf(found) : null;

    /// <inheritdoc />
    public IAsyncEnumerable<Saga> ListAsync(SagaStatus? status = null, CancellationToken cancellationToken = default) =>
        SearchAsync(new SagaFilter { Status = status }, cancellationToken);

    /// <inheritdoc />
    public IAsyncEnumerable<Saga> SearchAsync(SagaFilter filter, CancellationToken cancellationToken = default) =>
        new ScopedSequence<Saga>(EnumerateAsync(filter, cancellationToken));

    private async IAsyncEnumerable<Saga> EnumerateAsync(SagaFilter filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var saga in _calls.ListAsync($"{Route}?{filter.Query()}", "sagas", cancellationToken).ConfigureAwait(false))
        {
            yield return SagaOf(saga);
        }
    }

    /// <inheritdoc />
    public async Task<Saga> WaitForEndAsync(string id, CancellationToken cancellationToken = default) =>
        SagaOf(await ReadAtEndAsync(id, cancellationToken).ConfigureAwait(false));

    /// <inheritdoc />
    public async Task<string> StartAgainAsync(string earlier, string? id = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        id ??= Guid.CreateVersion7().ToString("N");
        var request = new ApiRequest(HttpMethod.Post, Route, Json.Of(new { id, like = earlier }));
        await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <inheritdoc />
    public Task<SagaStatus> RetryAsync(string id, string? undone = null, CancellationToken cancellationToken = default) =>
        undone is null
            ? RetryNowAsync(id, cancellationToken)
            : MoveAsync(id, $"retry?undone={Uri.EscapeDataString(undone)}", null, cancellationToken);

    /// <inheritdoc />
    public Task<SagaStatus> SkipAsync(string id, string step, object? output = null, CancellationToken cancellationToken = default) =>
        SkipAsync(id, step, BodyOf(output), isAction: false, cancellationToken);

    /// <inheritdoc />
    public Task<SagaStatus> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, reason is null ? "cancel" : $"cancel?reason={Uri.EscapeDataString(reason)}", null, cancellationToken);

    /// <inheritdoc />
    public Task<SagaStatus> SignalAsync(string id, string name, object? data = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, $"signal?name={Uri.EscapeDataString(name)}", BodyOf(data), cancellationToken);

    /// <inheritdoc />
    public Task<SagaStatus> MendAsync(
        string id, string? step = null, string? url = null, object? input = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, "mend", new Bytes(Json.Of(new { step, url, input = InputOf(input) })), cancellationToken);

    /// <inheritdoc />
    public async Task<bool> DeleteAsync(string id, CancellationToken cancellationToken = default) =>
        await _calls.DeleteAsync(PathOf(id), cancellationToken).ConfigureAwait(false);

    private async Task<SagaStatus> RetryNowAsync(string id, CancellationToken cancellation)
    {
        var (request, attempts) = (new ApiRequest(HttpMethod.Post, $"{PathOf(id)}/retry"), new Attempts(_calls, Repetition.Idempotent));
        try
        {
            var answer = await _calls.SendAsync(request, attempts, cancellation).ConfigureAwait(false);
            return Saga.StatusOf(answer);
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.Conflict && attempts.MayBeDone)
        {
            // Only a completed saga refuses this.
            return SagaStatus.Completed;
        }
    }

    private async Task<SagaStatus> MoveAsync(string id, string move, Bytes? body, CancellationToken cancellationToken)
    {
        var request = new ApiRequest(HttpMethod.Post, $"{PathOf(id)}/{move}", body?.Memory);
        return Saga.StatusOf(await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>With <paramref name="isAction"/>, it is refused if the saga is being undone by now.</summary>
    internal Task<SagaStatus> SkipAsync(string id, string step, Bytes? output, bool isAction, CancellationToken cancellation = default) =>
        MoveAsync(id, $"skip?step={Uri.EscapeDataString(step)}{(isAction ? "&action=true" : "")}", output, cancellation);

    /// <summary>Whether a saga has ended or is stuck.</summary>
    internal static bool IsAtEnd(JsonElement saga) =>
        Saga.StatusOf(saga) is SagaStatus.Completed or SagaStatus.Compensated or SagaStatus.Stuck;

    internal async Task<JsonElement> ReadAtEndAsync(string id, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Get, $"{PathOf(id)}?wait={_calls.WaitMs(TimeSpan.FromSeconds(1))}ms");
        for (var attempt = 1; ; attempt++)
        {
            // A short timeout of the client leaves the node no time to wait.
            var next = Task.Delay(Pauses.After(attempt), cancellation);
            var attempts = new Attempts(_calls, Repetition.Read) { Waits = true };
            var saga = await _calls.SendAsync(request, attempts, cancellation).ConfigureAwait(false);
            if (IsAtEnd(saga))
            {
                return saga;
            }

            await next.ConfigureAwait(false);
        }
    }

    private Bytes? BodyOf(object? value) => value is null ? (Bytes?)null : _calls.Values.WriteInput(value);

    private JsonElement? InputOf(object? value) => BodyOf(value) is { } json ? Json.Parse("input", json) : null;

    private Saga SagaOf(JsonElement json) => new(json.Read<SagaMessages.Saga>()) { Values = _calls.Values };

    internal static string PathOf(string id) => $"{Route}/{ApiRequest.Escape("saga", id)}";
}

using System.Runtime.CompilerServices;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>Sagas: steps that all have to happen, or to be undone.</summary>
public sealed class SagasClient
{
    private const string Route = "/v1/sagas";
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly ClusterCalls _calls;

    internal SagasClient(ClusterCalls calls) => _calls = calls;

    /// <summary>Starts a saga. The same one again, with the same ID, changes nothing.</summary>
    /// <param name="definition">The name of a definition that the nodes know, or a definition in JSON.</param>
    /// <param name="input">An object, whose names become camelCase, or JSON as <see cref="Bytes"/>; null: {}.</param>
    /// <param name="id">The saga's ID; null: a new one.</param>
    /// <param name="cancellationToken">Gives up. The saga may begin nevertheless.</param>
    /// <returns>The saga's ID.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not begin. If you gave an ID, start it again with that.</exception>
    /// <exception cref="ActorClusterException">It was refused.</exception>
    public Task<string> StartAsync(
        string definition, object? input = null, string? id = null, CancellationToken cancellationToken = default) =>
        StartWithAsync(definition, input, new SagaOptions { Id = id }, cancellationToken);

    /// <summary>Starts a saga later, or on a given version of its definition. Otherwise as <see cref="StartAsync"/>.</summary>
    /// <returns>The saga's ID.</returns>
    public async Task<string> StartWithAsync(
        string definition, object? input, SagaOptions options, CancellationToken cancellationToken = default)
    {
        var id = options.Id ?? Guid.CreateVersion7().ToString("N");
        var body = Json.Write(writer =>
        {
            writer.WriteText("id", id);
            if (options.StartAt is { } time)
            {
                writer.WriteString("startAt", time);
            }

            if (options.Version is { } version)
            {
                writer.WriteNumber("version", version);
            }

            if (definition.AsSpan().TrimStart().StartsWith('{'))
            {
                writer.WriteJson("definition", definition);
            }
            else
            {
                writer.WriteText("definition", definition);
            }

            if (input is not null)
            {
                writer.WriteJson("input", Json.Of(input));
            }
        });
        var request = new ApiRequest(HttpMethod.Post, Route, body);
        await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <summary>Reads a saga; null: it does not exist.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    public async Task<Saga?> GetAsync(string id, ReadLevel? level = null, CancellationToken cancellationToken = default)
    {
        try
        {
            var request = new ApiRequest(HttpMethod.Get, PathOf(id), Level: level);
            return new Saga(await _calls.SendAsync(request, Repetition.Read, cancellationToken).ConfigureAwait(false));
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.NotFound)
        {
            return null;
        }
    }

    /// <summary>Reads sagas, the newest first, page by page.</summary>
    /// <param name="status">Only those with this status; null: all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    public IAsyncEnumerable<Saga> ListAsync(SagaStatus? status = null, CancellationToken cancellationToken = default) =>
        SearchAsync(new SagaFilter { Status = status }, cancellationToken);

    /// <summary>Reads the sagas that pass a filter, the newest first, page by page.</summary>
    /// <exception cref="ActorClusterException">The filter is wrong, or no node can answer.</exception>
    public async IAsyncEnumerable<Saga> SearchAsync(
        SagaFilter filter, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var after = "";
        do
        {
            var request = new ApiRequest(HttpMethod.Get, $"{Route}?{filter.Query(after)}");
            var page = await _calls.SendAsync(request, Repetition.Read, cancellationToken).ConfigureAwait(false);
            foreach (var saga in page.GetProperty("sagas").EnumerateArray())
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return new Saga(saga);
            }

            after = page.GetProperty("next").GetString();
        }
        while (after is not null);
    }

    /// <summary>Waits until a saga is completed, compensated or stuck.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="cancellationToken">Gives up. The saga goes on.</param>
    /// <exception cref="ActorClusterException">There is no such saga, or no node can answer.</exception>
    public async Task<Saga> WaitForEndAsync(string id, CancellationToken cancellationToken = default)
    {
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            // A node of an earlier release answers at once.
            var next = Task.Delay(pause, cancellationToken);
            var request = new ApiRequest(HttpMethod.Get, $"{PathOf(id)}?wait=1s");
            var saga = new Saga(await new Attempts(_calls, Repetition.Read) { Waits = true }
                .RunAsync(node => node.SendAsync(request, cancellationToken), cancellationToken).ConfigureAwait(false));
            if (saga.IsEnded || saga.Status == SagaStatus.Stuck)
            {
                return saga;
            }

            await next.ConfigureAwait(false);
        }
    }

    /// <summary>Starts a new saga with the definition and the input of an earlier one.</summary>
    /// <param name="earlier">The earlier one's ID.</param>
    /// <param name="id">The new saga's ID; null: a new one.</param>
    /// <param name="cancellationToken">Gives up. The saga may begin nevertheless.</param>
    /// <returns>The new saga's ID.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not begin. If you gave an ID, start it again with that.</exception>
    /// <exception cref="ActorClusterException">It was refused, or there is no such earlier saga.</exception>
    public async Task<string> StartAgainAsync(string earlier, string? id = null, CancellationToken cancellationToken = default)
    {
        id ??= Guid.CreateVersion7().ToString("N");
        var body = Json.Write(writer =>
        {
            writer.WriteText("id", id);
            writer.WriteText("like", earlier);
        });
        var request = new ApiRequest(HttpMethod.Post, Route, body);
        await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <summary>Has a stuck saga go on, and one that waits for its next attempt make it now.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="undone">The step that you have undone by hand, whose compensation is not to be called again; null: none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is completed.</exception>
    public Task<SagaStatus> RetryAsync(string id, string? undone = null, CancellationToken cancellationToken = default) =>
        undone is null
            ? RetryNowAsync(id, cancellationToken)
            : MoveAsync(id, $"retry?undone={Uri.EscapeDataString(undone)}", null, cancellationToken);

    /// <summary>
    /// Says that somebody has done by hand the step at which a saga is, or undone it if the saga is being undone. Repeating it does no
    /// harm.
    /// </summary>
    /// <param name="id">Its ID.</param>
    /// <param name="step">The step.</param>
    /// <param name="output">
    /// What the step would have answered, for the steps after it: an object, or JSON as <see cref="Bytes"/>; null: nothing.
    /// </param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is not yet at that step.</exception>
    public Task<SagaStatus> SkipAsync(string id, string step, object? output = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, $"skip?step={Uri.EscapeDataString(step)}", output is null ? (Bytes?)null : Json.Of(output), cancellationToken);

    /// <summary>Has a running saga undone. Repeating it does no harm.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="reason">Why, for its history.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is completed.</exception>
    public Task<SagaStatus> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, reason is null ? "cancel" : $"cancel?reason={Uri.EscapeDataString(reason)}", null, cancellationToken);

    /// <summary>Gives a signal to the step that waits for it, or will. Repeating it does no harm.</summary>
    /// <param name="id">The saga's ID.</param>
    /// <param name="name">The signal's name.</param>
    /// <param name="data">The step's output: an object, or JSON as <see cref="Bytes"/>; null: nothing.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga has no such signal, has it with other data, or no longer waits.</exception>
    public Task<SagaStatus> SignalAsync(string id, string name, object? data = null, CancellationToken cancellationToken = default) =>
        MoveAsync(id, $"signal?name={Uri.EscapeDataString(name)}", data is null ? (Bytes?)null : Json.Of(data), cancellationToken);

    /// <summary>Changes a URL or the input of one saga, and has its failed steps tried again.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="step">The step whose call gets the URL; null: none.</param>
    /// <param name="url">The new URL of its action; of its compensation if the saga is being undone.</param>
    /// <param name="input">The whole new input: an object, or JSON as <see cref="Bytes"/>; null: the same.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist, has ended, or could not go on with the change.</exception>
    public Task<SagaStatus> MendAsync(
        string id, string? step = null, string? url = null, object? input = null, CancellationToken cancellationToken = default)
    {
        var body = Json.Write(writer =>
        {
            writer.WriteString("step", step);
            writer.WriteString("url", url);
            writer.WriteJson("input", Json.Of(input));
        });
        return MoveAsync(id, "mend", (Bytes)body.ToArray(), cancellationToken);
    }

    /// <summary>Deletes a completed or compensated saga with its children. A start with its ID is a new saga from then on.</summary>
    /// <returns>False if it was not there, or no longer.</returns>
    /// <exception cref="ActorClusterException">The saga has not ended, or is a step of another one.</exception>
    public async Task<bool> DeleteAsync(string id, CancellationToken cancellationToken = default)
    {
        try
        {
            var request = new ApiRequest(HttpMethod.Delete, PathOf(id));
            await _calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.NotFound)
        {
            return false;
        }
    }

    private async Task<SagaStatus> RetryNowAsync(string id, CancellationToken cancellation)
    {
        var (request, attempts) = (new ApiRequest(HttpMethod.Post, $"{PathOf(id)}/retry"), new Attempts(_calls, Repetition.Idempotent));
        try
        {
            var answer = await attempts.RunAsync(node => node.SendAsync(request, cancellation), cancellation).ConfigureAwait(false);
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

    private static string PathOf(string id) => $"{Route}/{ApiRequest.Escape("saga", id)}";
}

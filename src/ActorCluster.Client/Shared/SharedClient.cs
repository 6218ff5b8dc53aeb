using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ISharedClient" />
internal sealed class SharedClient : ISharedClient
{
    private const string Route = "/v1/shared";

    private readonly ClusterCalls _calls;

    internal SharedClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc cref="ISharedClient.Counter" />
    public SharedCounter Counter(string name) => new(this, PathOf(SharedKind.Counter, name));

    /// <inheritdoc cref="ISharedClient.Flag" />
    public SharedFlag Flag(string name) => new(this, PathOf(SharedKind.Flag, name));

    /// <inheritdoc cref="ISharedClient.Set" />
    public SharedSet Set(string name) => new(this, PathOf(SharedKind.Set, name));

    /// <inheritdoc cref="ISharedClient.Map" />
    public SharedMap Map(string name) => new(this, PathOf(SharedKind.Map, name));

    /// <inheritdoc />
    public async Task<IReadOnlyList<SharedName>> NamesAsync(CancellationToken cancellationToken = default) =>
        (await _calls.GetAsync(Route, cancellationToken).ConfigureAwait(false)).Read<SharedName[]>("names");

    ISharedCounter ISharedClient.Counter(string name) => Counter(name);

    ISharedFlag ISharedClient.Flag(string name) => Flag(name);

    ISharedSet ISharedClient.Set(string name) => Set(name);

    ISharedMap ISharedClient.Map(string name) => Map(name);

    internal async Task<SharedAnswer<T>> ReadAsync<T>(string path, SharedDemand demand, CancellationToken cancellationToken) =>
        AnswerOf<T>(await _calls.GetAsync($"{path}{demand.Query}", cancellationToken).ConfigureAwait(false));

    /// <summary>Writes.</summary>
    /// <param name="path">What.</param>
    /// <param name="body">The change; null for the only one that there is.</param>
    /// <param name="repetition">
    /// Idempotent only if the same write again cannot undo another client's change. A member that was added to a set, and removed by
    /// another client meanwhile, would be back.
    /// </param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<SharedAnswer<T>> WriteAsync<T>(
        string path, ReadOnlyMemory<byte>? body, Repetition repetition, SharedDemand demand, CancellationToken cancellationToken)
    {
        var asked = demand.IsDefault ? demand with { Level = SharedLevel.Majority } : demand;
        var request = new ApiRequest(HttpMethod.Post, $"{path}{asked.Query}", body);
        var response = await _calls.SendAsync(request, repetition, cancellationToken).ConfigureAwait(false);
        var answer = AnswerOf<T>(response);
        return demand.IsDefault && !answer.IsReached ? throw new OutcomeUnknownException(response.Read<string>("note")) : answer;
    }

    private static SharedAnswer<T> AnswerOf<T>(JsonElement response) =>
        response.Read<SharedAnswer<T>>("proof") with { Value = response.Read<T>("value") };

    private static string PathOf(SharedKind kind, string name)
    {
        var what = kind.ToString().ToLowerInvariant();
        return $"{Route}/{what}s/{ApiRequest.Escape(what, name)}";
    }
}

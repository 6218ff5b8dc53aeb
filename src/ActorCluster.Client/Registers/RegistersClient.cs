using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="IRegistersClient" />
internal sealed class RegistersClient : IRegistersClient
{
    private readonly ClusterCalls _calls;

    internal RegistersClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc />
    public async Task<Register> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        var answer = await SendAsync(HttpMethod.Get, name, version: null, value: null, Repetition.Read, cancellationToken)
            .ConfigureAwait(false);
        return new Register(ValueOf(answer), answer.Read<long>("version"), answer.Read<RegisterProof>("proof"));
    }

    /// <inheritdoc />
    public Task<RegisterWrite> SetAsync(string name, Bytes value, CancellationToken cancellationToken = default) =>
        WriteAsync(HttpMethod.Put, name, version: null, value, cancellationToken);

    /// <inheritdoc />
    public Task<RegisterWrite> SetIfVersionAsync(string name, Bytes value, long version, CancellationToken cancellationToken = default) =>
        WriteAsync(HttpMethod.Put, name, version, value, cancellationToken);

    /// <inheritdoc />
    public Task<RegisterWrite> SetIfNewAsync(string name, Bytes value, CancellationToken cancellationToken = default) =>
        SetIfVersionAsync(name, value, version: 0, cancellationToken);

    /// <inheritdoc />
    public Task<RegisterWrite> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        WriteAsync(HttpMethod.Delete, name, version: null, value: null, cancellationToken);

    /// <inheritdoc />
    public Task<RegisterWrite> DeleteIfVersionAsync(string name, long version, CancellationToken cancellationToken = default) =>
        WriteAsync(HttpMethod.Delete, name, version, value: null, cancellationToken);

    private async Task<RegisterWrite> WriteAsync(
        HttpMethod method, string name, long? version, Bytes? value, CancellationToken cancellationToken)
    {
        var answer = await SendAsync(method, name, version, value, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false);
        return new RegisterWrite(
            IsDone: answer.Text("error") is null, answer.Read<long>("version"), ValueOf(answer), answer.Read<RegisterProof>("proof"));
    }

    private Task<JsonElement> SendAsync(
        HttpMethod method, string name, long? version, Bytes? value, Repetition repetition, CancellationToken cancellationToken)
    {
        var query = version is null ? "" : FormattableString.Invariant($"?version={version}");
        var request = new ApiRequest(method, $"/v1/registers/{ApiRequest.Escape("register", name)}{query}", value?.Memory)
        {
            BodyType = "application/octet-stream",
            MayFindOther = true,
        };
        return _calls.SendAsync(request, repetition, cancellationToken);
    }

    private static Bytes? ValueOf(JsonElement answer) =>
        answer.Optional("base64") is { } base64 ? new Bytes(base64.GetBytesFromBase64())
        : answer.Text("value") is { } text ? (Bytes)text
        : (Bytes?)null;
}

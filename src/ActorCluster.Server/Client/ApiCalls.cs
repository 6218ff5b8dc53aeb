using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core;

namespace ActorCluster.Server.Client;

/// <summary>For commands that print more of a response than the typed API has, or whose request it lacks.</summary>
internal static class ApiCalls
{
    /// <summary>Returns a name that the user has given.</summary>
    /// <exception cref="FormatException">It is no name, or none that a path can hold later.</exception>
    public static string Checked(string what, string name)
    {
        if (Names.Check(what, name) is { } rejection)
        {
            throw new FormatException(rejection.Message);
        }

        return name is "." or ".."
            ? throw new FormatException($"{what} '{name}': an HTTP path cannot hold the names . and ..; choose another one")
            : name;
    }

    /// <summary>Makes a call of the client, and returns the last response that it got, as the node has written it.</summary>
    /// <exception cref="ActorClusterException">The request has failed, also if the call returns null or false for that.</exception>
    public static async Task<JsonElement> ResponseOfAsync(this ClusterCalls calls, Func<ActorClusterClient, Task> call)
    {
        Task<JsonElement>? last = null;
        await call(new ActorClusterClient(calls with { OnSend = sending => last = sending }));
        return await last!;
    }

    /// <summary>Makes a call of a node that may be away.</summary>
    /// <returns>Null if the call has failed. For a struct, make <typeparamref name="T"/> nullable.</returns>
    public static async Task<T?> TryAsync<T>(this ClusterCalls calls, Func<ClusterCalls, Task<T>> call)
    {
        try
        {
            return await call(calls);
        }
        catch (ActorClusterException)
        {
            return default;
        }
    }

    /// <summary>Sends a request to the HTTP interface, and returns the response's JSON.</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public static Task<JsonElement> CallAsync(
        this ClusterCalls calls, HttpMethod method, string path, string? json, CancellationToken cancellation)
    {
        var request = new ApiRequest(method, path);
        var repetition = method == HttpMethod.Get ? Repetition.Read : Repetition.OnlyIfNotDone;
        return calls.SendAsync(json is null ? request : request with { Body = Encoding.UTF8.GetBytes(json) }, repetition, cancellation);
    }
}

using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using Google.Protobuf;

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
    /// <returns>Null if the call has failed.</returns>
    public static async Task<JsonElement?> TryAsync(this ClusterCalls calls, Func<ClusterCalls, Task<JsonElement>> call)
    {
        try
        {
            return await call(calls);
        }
        catch (ActorClusterException)
        {
            return null;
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

    /// <summary>Calls a gRPC method that changes something.</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public static Task<T> WriteAsync<T>(
        this ClusterCalls calls, string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T> => calls.CallAsync(method, request, parser, Repetition.OnlyIfNotDone, cancellation);

    /// <summary>Calls a gRPC method that only reads. The metadata gets the response's headers.</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public static Task<T> ReadAsync<T>(
        this ClusterCalls calls,
        string method,
        IMessage request,
        MessageParser<T> parser,
        CancellationToken cancellation,
        GrpcMetadata? metadata = null)
        where T : IMessage<T> => new Attempts(calls, Repetition.Read)
            .RunAsync(node => node.CallWithMetadataAsync(method, request, parser, metadata, cancellation), cancellation);
}

using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;

namespace ActorCluster.Peers;

/// <summary>
/// Declares a question between members. It needs no leader and no login. The request and the response travel as JSON, so their properties'
/// names are promised to other releases. A response of bytes travels as it is.
/// </summary>
/// <param name="Address">The name of the answering actor in the replica's scope. "a/b" is a child of the address "a".</param>
/// <param name="Timeout">How long the asking member waits.</param>
internal abstract record Question(string Address, TimeSpan Timeout)
{
    /// <summary>Tells the question apart from others at a released address, by the number in the field "Topic".</summary>
    public int? Topic { get; init; }

    /// <summary>Tells it apart by a field that is not null, false or 0. If the request has no such property, it is sent as true.</summary>
    public string? Flag { get; init; }

    /// <summary>The dispatcher for a handler that blocks. All questions at one address share it.</summary>
    public string? Dispatcher { get; init; }

    /// <summary>Whether the asking node may be no member, and not know the cluster. The handler must then check the asker.</summary>
    public bool IsFromOutside { get; init; }

    public bool Matches(JsonObject message) => (Topic is null || (int?)message[nameof(Topic)] == Topic)
        && (Flag is null || message[Flag]?.ToJsonString() is not (null or "false" or "0"));
}

/// <inheritdoc cref="Question"/>
internal sealed record Question<TRequest, TResponse>(string Address, TimeSpan Timeout) : Question(Address, Timeout)
    where TResponse : class
{
    public JsonObject Encode(TRequest request)
    {
        var message = JsonSerializer.SerializeToNode(request)!.AsObject();
        if (Topic is { } topic)
        {
            message[nameof(Topic)] = topic;
        }

        if (Flag is not null)
        {
            message.TryAdd(Flag, true);
        }

        return message;
    }

    /// <summary>A member answers with bytes, with no bytes if it has no response, or with a string that says why it has failed.</summary>
    public async Task<Reply<TResponse>> SendAsync(ActorSystem system, ICanTell receiver, JsonObject message)
    {
        var reply = await ScheduledAsk.SendAsync(system, receiver, JsonSerializer.SerializeToUtf8Bytes(message), Timeout);
        try
        {
            return reply switch
            {
                string error => new(null, error),
                TResponse bytes => new(bytes),
                byte[] { Length: > 0 } json => new(JsonSerializer.Deserialize<TResponse>(json)),
                _ => default,
            };
        }
        catch (JsonException cause)
        {
            return new(null, $"its response cannot be read: {cause.Message}");
        }
    }
}

/// <summary>The request of a question without arguments.</summary>
internal readonly record struct NoArguments;

/// <summary>A member's response, or the reason why its handler has failed. Both are null if it is silent or has no response.</summary>
internal readonly record struct Reply<TResponse>(TResponse? Value, string? Error = null)
    where TResponse : class;

/// <summary>The node that has asked.</summary>
/// <param name="Name">Empty if it is no member.</param>
/// <param name="Address">The address from which the question came.</param>
internal readonly record struct Asker(string Name, Address Address);

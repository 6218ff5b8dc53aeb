using ActorCluster.ActorStores;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins;

/// <summary>A method of actors.proto, and the same as a call within the process.</summary>
internal sealed record Method<TRequest, TReply>(
    string Name, MessageParser<TReply> Parser, Func<ActorCalls, TRequest, CancellationToken, Task<TReply>> CallAsync)
    where TReply : IMessage<TReply>
{
    public string Path { get; } = $"/actorcluster.actors.Actors/{Name}";
}

/// <summary>Makes one attempt at a call.</summary>
internal interface ITransport
{
    /// <exception cref="CallFailedException">It has failed.</exception>
    Task<TReply> CallAsync<TRequest, TReply>(Method<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TRequest : IMessage
        where TReply : IMessage<TReply>;
}

internal sealed class RefusingTransport(string reason) : ITransport
{
    public Task<TReply> CallAsync<TRequest, TReply>(Method<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TRequest : IMessage
        where TReply : IMessage<TReply> => Task.FromException<TReply>(CallFailedException.Of(ErrorCodes.Invalid, reason));
}

internal sealed class LocalTransport(ClusterNode node) : ITransport
{
    private readonly ActorCalls _calls = new(node);

    public async Task<TReply> CallAsync<TRequest, TReply>(Method<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TRequest : IMessage
        where TReply : IMessage<TReply>
    {
        try
        {
            return await method.CallAsync(_calls, request, cancellation);
        }
        catch (CommandFailedException failed)
        {
            throw CallFailedException.Of(GrpcErrors.Of(new() { Code = failed.Code, Message = failed.Message }));
        }
        catch (ReadUnavailableException failed)
        {
            throw CallFailedException.Of(ErrorCodes.Unavailable, failed.Message);
        }
        catch (OperationCanceledException)
        {
            throw CallFailedException.Lost($"{node.Name.Name}, the node in this process, has not answered: does it reach a majority?");
        }
    }
}

internal sealed class RemoteTransport(NodeCalls node, string endpoint) : ITransport
{
    public async Task<TReply> CallAsync<TRequest, TReply>(Method<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TRequest : IMessage
        where TReply : IMessage<TReply>
    {
        try
        {
            return await node.CallAsync(method.Path, request, method.Parser, null, cancellation);
        }
        catch (Exception cause) when (cause is OperationCanceledException or ObjectDisposedException or IOException)
        {
            throw CallFailedException.Lost($"{endpoint} has not answered");
        }
    }
}

/// <summary>The transports of a connection: one for each endpoint, or a single one within the process.</summary>
internal sealed class Transports : IEndpointTurns<ITransport>, IDisposable
{
    private readonly ClusterCalls? _remote;
    private readonly ITransport[] _all;

    public Transports(ITransport only) => _all = [only];

    public Transports(ConnectionSettings settings)
    {
        var endpoints = Endpoints.Parse(settings.Endpoints);
        _remote = new ClusterCalls(endpoints, settings.Timeout, settings.ToClientOptions().ToCredentials());
        _all = [.. endpoints.Select((endpoint, turn) => new RemoteTransport(_remote.NodeAt(turn), endpoint))];
    }

    /// <summary>Each call has a deadline of its own instead.</summary>
    public TimeSpan RetryFor => TimeSpan.MaxValue;

    public int Count => _all.Length;

    public int Turn => _remote?.Turn ?? 0;

    public ITransport NodeAt(int turn) => _all[turn % _all.Length];

    public void MoveOn(int from) => _remote?.MoveOn(from);

    public void Dispose() => _remote?.Dispose();
}

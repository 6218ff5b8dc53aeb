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
            throw CallFailedException.Of(GrpcEndpoint.ToException(new() { Code = failed.Code, Message = failed.Message }));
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

/// <summary>Calls go to one endpoint as long as it answers, then to the next.</summary>
internal sealed class RemoteTransport(ConnectionSettings settings) : ITransport, IDisposable
{
    private readonly ClusterCalls _calls =
        new(Endpoints.Parse(settings.Endpoints), settings.Timeout, settings.ToClientOptions().ToCredentials());

    public async Task<TReply> CallAsync<TRequest, TReply>(Method<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TRequest : IMessage
        where TReply : IMessage<TReply>
    {
        var turn = _calls.Turn;
        try
        {
            return await _calls.NodeAt(turn).CallAsync(method.Path, request, method.Parser, null, cancellation);
        }
        catch (CallFailedException failure) when (failure.IsWorthRepeating || failure.MayBeDone)
        {
            _calls.MoveOn(turn);
            throw;
        }
        catch (Exception cause) when (cause is OperationCanceledException or ObjectDisposedException or IOException)
        {
            _calls.MoveOn(turn);
            throw CallFailedException.Lost($"{Endpoints.Parse(settings.Endpoints)[turn % _calls.Count]} has not answered");
        }
    }

    public void Dispose() => _calls.Dispose();
}

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Security.Authentication;
using ActorCluster.Hosting;
using ActorCluster.Kafka.Serving;
using ActorCluster.Routing;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Kafka;

/// <summary>
/// Serves a connection in its user's default space, after the login. A node that does not hold the space relays the connection's bytes,
/// which is mostly brief: the metadata then sends the client to the space's own nodes.
/// </summary>
internal sealed class SpaceConnections(PlanView plans, SpaceAccess access, Func<ServedReplica, SpaceBroker> brokerOf)
{
    public async Task ContinueAsync(Session login, IDuplexPipe transport, CancellationToken stopping)
    {
        var space = await plans.FindServedAsync(login.OtherSpace!, login.Closed)
            ?? throw new AuthenticationException($"there is no space '{login.OtherSpace}', which is the user's default space");
        var moved = new MovedLogin(login.Client, login.Credentials, login.Unanswered);
        if (access.LocalOf(space) is { } replica)
        {
            using var use = await access.UseAsync(replica);
            await ServeAsync(brokerOf(use.Served), moved, transport, stopping);
            return;
        }

        using var call = access.Open(space, RelayProtocol.Kafka);
        await call.SendAsync(moved.ToHead());
        if (moved.Unanswered is { } request)
        {
            await SendFrameAsync(call, request);
        }

        await PumpAsync(call, transport, stopping);
    }

    /// <summary>Answers <see cref="RelayProtocol.Kafka"/>.</summary>
    public async Task ServeRelayedAsync(ServedReplica replica, RelayCall call)
    {
        var (requests, responses) = (new Pipe(), new Pipe());
        Action abort = () => call.Abort(new("the connection is closed"));
        var moved = MovedLogin.Read(await call.RequireAsync(), abort, call.Aborted);
        var pumping = PumpAsync(call, new DuplexPipe(responses.Reader, requests.Writer), call.Aborted);
        try
        {
            await ServeAsync(brokerOf(replica), moved, new DuplexPipe(requests.Reader, responses.Writer), call.Aborted);
        }
        catch (Exception cause) when (cause is FormatException or AuthenticationException or Protocol.KafkaException)
        {
            throw new IOException(cause.Message, cause);
        }
        finally
        {
            abort();
            await pumping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the connection when the replica stops, so that the client finds the space's new nodes.</summary>
    private static async Task ServeAsync(SpaceBroker broker, MovedLogin login, IDuplexPipe transport, CancellationToken stop)
    {
        using var session = broker.NewSession(login.Client);
        session.Credentials = login.Credentials;
        session.Unanswered = login.Unanswered;
        var serving = broker.NewConnection(session, transport).ServeAsync(stop);
        if (await Task.WhenAny(serving, broker.WhenStopped) != serving)
        {
            session.Abort();
        }

        await serving;
    }

    /// <summary>Sends a request as it came from the client.</summary>
    private static async Task SendFrameAsync(RelayCall call, byte[] request)
    {
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, request.Length);
        await call.SendAsync(length);
        foreach (var piece in request.Chunk(MemoryBudget.SmallBytes))
        {
            await call.SendAsync(piece);
        }
    }

    /// <summary>Copies in both directions until the other node ends the call.</summary>
    private static async Task PumpAsync(RelayCall call, IDuplexPipe pipe, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var sending = SendAsync(call, pipe.Input, ended.Token);
        try
        {
            while (await call.ReceiveAsync(stopping) is { } bytes)
            {
                await pipe.Output.WriteAsync(bytes, stopping);
            }

            await pipe.Output.CompleteAsync();
            await sending;
        }
        finally
        {
            await ended.CancelAsync();
            call.Abort(new("the connection is closed"));
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task SendAsync(RelayCall call, PipeReader input, CancellationToken ended)
    {
        try
        {
            for (var isLast = false; !isLast;)
            {
                var read = await input.ReadAsync(ended);
                var bytes = read.Buffer.ToArray();
                input.AdvanceTo(read.Buffer.End);
                isLast = read.IsCompleted;
                await call.SendAsync(bytes);
            }

            call.End();
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            call.Abort(new(cause.Message));
            await input.CompleteAsync();
        }
    }
}

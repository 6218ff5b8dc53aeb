using System.Buffers;
using System.IO.Pipelines;
using System.Security.Authentication;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Serving;
using ActorCluster.Spaces;

namespace ActorCluster.Kafka;

/// <summary>
/// Serves a connection in its user's default space, after the login. A node that does not hold the space relays the connection's bytes,
/// which is mostly brief: the metadata then sends the client to the space's own nodes.
/// </summary>
internal static class SpaceConnections
{
    public static async Task ContinueAsync(Session login, IDuplexPipe transport, Action abort, CancellationToken stopping)
    {
        var spaces = login.Cluster.Replica.Node.Spaces;
        var space = await spaces.Plan.FindServedAsync(login.OtherSpace!, login.Closed)
            ?? throw new AuthenticationException($"there is no space '{login.OtherSpace}', which is the user's default space");
        if (spaces.Access.LocalOf(space) is { } replica)
        {
            using var use = await replica.UseAsync();
            var session = new Session(Cluster.Of(use.Replica), login.Host, abort, login.Closed) { Credentials = login.Credentials };
            await ServeAsync(use.Replica, session, transport, abort, stopping);
            return;
        }

        using var call = spaces.Access.Open(space, RelayProtocol.Kafka);
        var head = new RecordWriter();
        Array.ForEach([login.Host, login.Credentials!.Value.User, login.Credentials.Value.Password], head.Text);
        await call.SendAsync(head.Written);
        await PumpAsync(call, transport, stopping);
    }

    /// <summary>Answers <see cref="RelayProtocol.Kafka"/>.</summary>
    public static async Task ServeRelayedAsync(Replica replica, RelayCall call)
    {
        var head = new CompactReader(await call.RequireAsync());
        var (requests, responses) = (new Pipe(), new Pipe());
        Action abort = () => call.Abort(new("the connection is closed"));
        var session = new Session(Cluster.Of(replica), head.Text(), abort, call.Aborted) { Credentials = (head.Text(), head.Text()) };
        var pumping = PumpAsync(call, new DuplexPipe(responses.Reader, requests.Writer), call.Aborted);
        try
        {
            await ServeAsync(replica, session, new DuplexPipe(requests.Reader, responses.Writer), abort, call.Aborted);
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
    private static async Task ServeAsync(Replica replica, Session session, IDuplexPipe transport, Action abort, CancellationToken stop)
    {
        using (session)
        {
            var serving = new Connection(transport, abort, session).ServeAsync(stop);
            if (await Task.WhenAny(serving, replica.Scope.WhenStopped) != serving)
            {
                abort();
            }

            await serving;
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

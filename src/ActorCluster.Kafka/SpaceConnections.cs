using System.Buffers;
using System.IO.Pipelines;
using System.Security.Authentication;
using ActorCluster.Core;
using ActorCluster.Core.Records;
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
        if (access.LocalOf(space) is { } replica)
        {
            using var use = await access.UseAsync(replica);
            var client = new ClientLink(login.Host, login.Abort, login.Closed);
            await ServeAsync(brokerOf(use.Served), client, login.Credentials, transport, stopping);
            return;
        }

        using var call = access.Open(space, RelayProtocol.Kafka);
        var head = new RecordWriter();
        Array.ForEach([login.Host, login.Credentials!.Value.User, login.Credentials.Value.Password], head.Text);
        await call.SendAsync(head.Written);
        await PumpAsync(call, transport, stopping);
    }

    /// <summary>Answers <see cref="RelayProtocol.Kafka"/>.</summary>
    public async Task ServeRelayedAsync(ServedReplica replica, RelayCall call)
    {
        var head = new CompactReader(await call.RequireAsync());
        var (requests, responses) = (new Pipe(), new Pipe());
        Action abort = () => call.Abort(new("the connection is closed"));
        var client = new ClientLink(head.Text(), abort, call.Aborted);
        var credentials = (head.Text(), head.Text());
        var pumping = PumpAsync(call, new DuplexPipe(responses.Reader, requests.Writer), call.Aborted);
        try
        {
            await ServeAsync(brokerOf(replica), client, credentials, new DuplexPipe(requests.Reader, responses.Writer), call.Aborted);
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
    private static async Task ServeAsync(
        SpaceBroker broker, ClientLink client, (string, string)? credentials, IDuplexPipe transport, CancellationToken stop)
    {
        using var session = broker.NewSession(client);
        session.Credentials = credentials;
        var serving = broker.NewConnection(session, transport).ServeAsync(stop);
        if (await Task.WhenAny(serving, broker.WhenStopped) != serving)
        {
            client.Abort();
        }

        await serving;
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

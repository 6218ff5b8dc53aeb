using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Remoting;

/// <summary>Connects to a peer that may just be starting.</summary>
internal static class TcpDialer
{
    /// <summary>For each address. The look-up of a name does not count, because a dead name server alone costs several seconds.</summary>
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Tries all addresses in turn, and resolves them anew for each round.</summary>
    /// <exception cref="IOException">No address answered before <paramref name="giveUp"/>; the message is the last reason.</exception>
    public static async Task<Socket> ConnectAsync(Func<CancellationToken, Task<IPAddress[]>> resolve, int port, CancellationToken giveUp)
    {
        var reason = "its name was not resolved in time";
        while (!giveUp.IsCancellationRequested)
        {
            foreach (var address in await TryAsync(resolve(giveUp).WaitAsync(giveUp)) ?? [])
            {
                reason = "no answer";
                if (await TryAsync(ConnectAsync(new IPEndPoint(address, port), giveUp)) is { } socket)
                {
                    return socket;
                }
            }

            await Task.Delay(Pause, giveUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw new IOException(reason);

        async Task<T?> TryAsync<T>(Task<T> step)
            where T : class
        {
            try
            {
                return await step;
            }
            catch (Exception cause) when (cause is SocketException or OperationCanceledException)
            {
                reason = cause is SocketException ? cause.Message : reason;
                return null;
            }
        }
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint endPoint, CancellationToken giveUp)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(giveUp);
        attempt.CancelAfter(Attempt);
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endPoint, attempt.Token);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

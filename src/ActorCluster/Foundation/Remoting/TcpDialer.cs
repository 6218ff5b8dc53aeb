using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Wire;

namespace ActorCluster.Remoting;

/// <summary>Connects to a peer that may just be starting.</summary>
internal static class TcpDialer
{
    /// <summary>For each address. The look-up of a name does not count, because a dead name server alone costs several seconds.</summary>
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Tries all addresses, and resolves them anew for each round.</summary>
    /// <exception cref="IOException">No address answered before <paramref name="giveUp"/>; the message is the last reason.</exception>
    public static async Task<Socket> ConnectAsync(Func<CancellationToken, Task<IPAddress[]>> resolve, int port, CancellationToken giveUp)
    {
        var reason = "its name was not resolved in time";
        while (!giveUp.IsCancellationRequested)
        {
            if (await TryAsync(resolve(giveUp).WaitAsync(giveUp)) is { } addresses)
            {
                reason = "no answer";
                using var round = CancellationTokenSource.CreateLinkedTokenSource(giveUp);
                round.CancelAfter(Attempt * addresses.Length);
                if (await TryAsync(HostConnections.FirstAsync(addresses, port, round.Token)) is { } socket)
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
}

using System.Net;
using System.Net.Sockets;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Processes;
using ActorCluster.Remoting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Operating;

public sealed class TcpDialerTests
{
    [Fact]
    public async Task A_name_is_reached_after_a_failed_look_up_and_behind_an_address_that_drops_packets()
    {
        using var full = await FullPort.OpenAsync();
        var (dropping, second) = (IPEndPoint.Parse(full.Address), IPAddress.Parse("127.0.0.2"));
        using var listener = new TcpListener(second, dropping.Port);
        listener.Start();
        using var patience = new CancellationTokenSource(ServedNode.Patience);
        var lookUps = 0;

        using var socket = await TcpDialer.ConnectAsync(ResolveAsync, dropping.Port, patience.Token);

        Assert.Equal(listener.LocalEndpoint, socket.RemoteEndPoint);

        Task<IPAddress[]> ResolveAsync(CancellationToken _) => ++lookUps == 1
            ? Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain))
            : Task.FromResult<IPAddress[]>([dropping.Address, second]);
    }

    [Fact]
    public async Task A_look_up_that_never_ends_is_named_as_the_reason()
    {
        using var giveUp = new CancellationTokenSource();
        var connecting = TcpDialer.ConnectAsync(_ => new TaskCompletionSource<IPAddress[]>().Task, 1, giveUp.Token);
        await giveUp.CancelAsync();
        Assert.Contains("not resolved", (await Assert.ThrowsAsync<IOException>(() => connecting)).Message);
    }
}

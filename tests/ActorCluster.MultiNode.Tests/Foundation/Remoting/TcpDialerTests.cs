using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Wire;
using ActorCluster.Remoting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Remoting;

public sealed class TcpDialerTests
{
    [FactNeeding("linux")]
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

    [FactNeeding("linux")]
    public async Task A_client_reaches_a_host_whose_first_address_drops_packets()
    {
        using var full = await FullPort.OpenAsync();
        var (dropping, second) = (IPEndPoint.Parse(full.Address), IPAddress.Parse("127.0.0.2"));
        using var listener = new TcpListener(second, dropping.Port);
        listener.Start();
        using var patience = new CancellationTokenSource(ServedNode.Patience);
        using var socket = await HostConnections.FirstAsync([dropping.Address, second], dropping.Port, patience.Token);
        Assert.Equal(listener.LocalEndpoint, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task The_last_addresses_count_while_no_name_server_answers_but_not_once_the_name_is_denied()
    {
        var answer = Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
        var names = new HostAddresses(_ => answer);
        await names.OfAsync("n1", default);
        answer = Failing(SocketError.TryAgain);
        Assert.Equal([IPAddress.Loopback], await names.OfAsync("n1", default));

        answer = Failing(SocketError.HostNotFound);
        await Assert.ThrowsAsync<SocketException>(() => names.OfAsync("n1", default));
        answer = Failing(SocketError.TryAgain);
        Assert.Contains("no name server", (await Assert.ThrowsAsync<SocketException>(() => names.OfAsync("n1", default))).Message);

        static Task<IPAddress[]> Failing(SocketError error) => Task.FromException<IPAddress[]>(new SocketException((int)error));
    }
}

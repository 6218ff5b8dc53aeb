using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Remoting;

public sealed class TcpTransportTests()
    : TransportTestKit("maximum-frame-size = 80MiB, write-buffer-high-water-mark = 1MiB, connection-timeout = 4s")
{
    private const int MaxPayloadBytes = 80 << 20;

    [Fact]
    public async Task Messages_of_all_sizes_arrive_whole_and_in_order()
    {
        var (client, server) = await ConnectAsync();
        // The buffers hold 64 KiB: sizes around that, and many small messages between them.
        int[] edges = [1, 3, 65_528, 65_531, 65_532, 65_533, 65_536, 70_000, 200_000];
        var sizes = Enumerable.Range(0, 5_000).Select(i => i % 50 == 0 ? edges[i / 50 % edges.Length] : 1 + (i * 37 % 900)).ToList();

        var sending = Task.Run(() => sizes.ForEach(size => WriteWhenPossible(client, Payload(size))));
        foreach (var size in sizes)
        {
            Assert.Equal(Payload(size), await server.ReceiveAsync());
        }

        await sending;
    }

    [Fact]
    public async Task The_largest_message_arrives_and_answers_go_the_other_way()
    {
        var (client, server) = await ConnectAsync();
        var largest = Payload(MaxPayloadBytes);

        Assert.True(client.Handle.Write(Payload(10)));
        Assert.True(client.Handle.Write(largest));
        Assert.Equal(10, (await server.ReceiveAsync()).Length);
        var received = await server.ReceiveAsync();
        Assert.True(largest.Equals(received));
        Assert.True(server.Handle.Write(Payload(20)));
        Assert.Equal(20, (await client.ReceiveAsync()).Length);
    }

    [Fact]
    public async Task A_reader_that_stands_still_bounds_what_the_writer_keeps_and_loses_nothing()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var transport = Transport("send-buffer-size = 64KiB");
        await transport.Listen();
        var client = new TestEnd(await transport.Associate(AddressOf(((IPEndPoint)listener.LocalEndpoint).Port)));
        using var reader = await listener.AcceptSocketAsync();

        var payload = Payload(100_000);
        var taken = 0L;
        await AwaitConditionAsync(
            () =>
            {
                while (client.Handle.Write(payload))
                {
                    taken += 4 + payload.Length;
                    Assert.InRange(taken, 0, 64 << 20);
                }

                // The operating system's buffers take some more of it: it is full where it takes nothing for a while.
                return Task.FromResult(!SpinWait.SpinUntil(() => client.Handle.WaitingBytes < 1 << 20, 200));
            },
            Patience);

        Assert.InRange(client.Handle.WaitingBytes, 1 << 20, (1 << 20) + payload.Length + 4);
        client.Disassociate();
        Assert.Equal(taken, await ReadToEndAsync(reader));
    }

    [Fact]
    public async Task What_was_written_before_the_end_arrives_before_it()
    {
        var (client, server) = await ConnectAsync();
        for (var i = 0; i < 90; i++)
        {
            Assert.True(client.Handle.Write(Payload(10_000)));
            server.Handle.Write(Payload(10_000));
        }

        client.Disassociate();

        Assert.False(client.Handle.Write(Payload(1)));
        for (var i = 0; i < 90; i++)
        {
            Assert.Equal(10_000, (await server.ReceiveAsync()).Length);
        }

        Assert.IsType<Disassociated>(await server.NextAsync());
        Assert.True(await client.Handle.WhenClosed.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_peer_that_never_closes_holds_nothing_up()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var transport = Transport();
        await transport.Listen();
        var client = new TestEnd(await transport.Associate(AddressOf(((IPEndPoint)listener.LocalEndpoint).Port)));
        using var silent = await listener.AcceptSocketAsync();

        await transport.Shutdown().WaitAsync(Patience);

        Assert.IsType<Disassociated>(await client.NextAsync());
    }

    [Theory]
    [InlineData("474554202F20", "Another program than a node")] // "GET / "
    [InlineData("160301012001", "It speaks TLS")]
    public async Task Another_protocol_is_answered_with_the_end_of_its_connection_and_one_line_in_the_log(string hex, string guess)
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Sys.EventStream.Subscribe(TestActor, typeof(Error));
        var here = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;

        using (var browser = await ConnectPlainAsync(here))
        {
            await browser.SendAsync(Convert.FromHexString(hex));
            Assert.Equal(0, await ReadToEndAsync(browser));
        }

        var line = (await ExpectMsgAsync<Warning>(Patience)).Message.ToString();
        Assert.Contains(guess, line);
        using var other = ActorSystem.Create("other", Config(""));
        Sys.ActorOf(dsl => dsl.ReceiveAny((message, context) => context.Sender.Tell(message)), "echo");
        Assert.Equal("hello", await other.ActorSelection($"{here}/user/echo").Ask<string>("hello", Patience));
        Log.Warning("the next line");
        Assert.Equal("the next line", (await ExpectMsgAsync<Warning>(Patience)).Message.ToString());
        await other.Terminate();
    }

    [Fact]
    public async Task A_message_over_the_limit_ends_the_connection_and_its_size_is_logged()
    {
        var inbound = new InboundAssociations();
        var (address, listener) = await Transport().Listen();
        listener.SetResult(inbound);
        using var peer = await ConnectPlainAsync(address);
        var server = new TestEnd(await inbound.NextAsync());
        await peer.SendAsync(Frame(announced: 10, sent: 10));
        Assert.Equal(10, (await server.ReceiveAsync()).Length);

        await EventFilter.Warning(contains: "100000000 bytes").ExpectOneAsync(async () =>
        {
            await peer.SendAsync(Frame(announced: 100_000_000, sent: 1000));
            Assert.IsType<Disassociated>(await server.NextAsync());
        });
    }

    [Fact]
    public async Task Of_too_many_connections_without_a_greeting_the_oldest_is_closed_and_a_nodes_stays()
    {
        var inbound = new InboundAssociations();
        var (address, listener) = await Transport().Listen();
        listener.SetResult(inbound);
        using var peer = await ConnectPlainAsync(address);
        var server = new TestEnd(await inbound.NextAsync());

        // A frame with the nested fields that name the sender: host "h", port 1.
        await peer.SendAsync((byte[])[11, 0, 0, 0, 0x12, 9, 0x12, 7, 0x0a, 5, 0x12, 1, (byte)'h', 0x18, 1]);
        await server.ReceiveAsync();
        using var oldest = await ConnectPlainAsync(address);
        var evicted = new TestEnd(await inbound.NextAsync());
        await oldest.SendAsync(Frame(announced: 10, sent: 10));
        await evicted.ReceiveAsync();

        var silent = await Task.WhenAll(Enumerable.Range(0, OpenFiles.ForUngreeted).Select(_ => ConnectPlainAsync(address)));

        Assert.IsType<Disassociated>(await evicted.NextAsync());
        await peer.SendAsync(Frame(announced: 20, sent: 20));
        Assert.Equal(20, (await server.ReceiveAsync()).Length);
        Array.ForEach(silent, socket => socket.Dispose());
    }

    [Fact]
    public async Task A_node_that_starts_a_little_later_is_reached()
    {
        var client = Transport();
        await client.Listen();
        var port = FreePort();
        var connecting = client.Associate(AddressOf(port));

        var (_, listener) = await Transport($"port = {port}").Listen();
        listener.SetResult(new InboundAssociations());

        Assert.Equal(port, (await connecting.WaitAsync(Patience)).RemoteAddress.Port);
    }

    [Fact]
    public async Task A_connection_that_has_ended_at_once_takes_the_greeting_and_reports_its_end()
    {
        var (client, server) = await ConnectAsync();
        server.Disassociate();
        await client.Handle.WhenClosed.WaitAsync(Patience);

        Assert.Equal((true, false), (client.Handle.Write(Payload(1)), client.Handle.Write(Payload(1))));
        Assert.IsType<Disassociated>(await client.NextAsync());
    }

    [Fact]
    public async Task A_node_that_is_not_there_is_named_in_the_error()
    {
        var client = Transport("connection-timeout = 200ms");
        await client.Listen();
        var port = FreePort();

        var error = await Assert.ThrowsAsync<InvalidAssociationException>(() => client.Associate(AddressOf(port)));

        Assert.StartsWith($"tcp://spec@localhost:{port}: ", error.Message);
        Assert.Null(error.InnerException);
    }

    private static Address AddressOf(int port) => new("tcp", "spec", "localhost", port);

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static void WriteWhenPossible(TestEnd end, ByteString payload) =>
        Assert.True(SpinWait.SpinUntil(() => end.Handle.Write(payload), Patience));

    private static ByteString Payload(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    private static async Task<long> ReadToEndAsync(Socket socket)
    {
        var buffer = new byte[1 << 16];
        var all = 0L;
        while (await socket.ReceiveAsync(buffer).WaitAsync(Patience) is > 0 and var received)
        {
            all += received;
        }

        return all;
    }
}

using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorCluster.Remoting;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorCluster.Tests.Remoting;

/// <summary>An actor system with remoting as the product has it, and transports of a test's own beside it.</summary>
public abstract class TransportTestKit(string settings = "") : PatientTestKit(Config(settings), "spec")
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly List<Transport> _transports = [];

    /// <param name="settings">Of the transport.</param>
    protected static Config Config(string settings) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = WARNING
          loggers = ["Akka.TestKit.TestEventListener, Akka.TestKit"]
          actor.provider = remote
          remote.dot-netty.tcp {
            hostname = "127.0.0.1"
            port = 0
            {{settings}}
          }
        }
        """).WithFallback(NodeSettingsReader.Reference());

    /// <summary>Another transport; <paramref name="settings"/> go before those of the actor system.</summary>
    private protected TcpTransport Transport(string settings = "")
    {
        var config = ConfigurationFactory.ParseString(settings).WithFallback(Sys.Settings.Config.GetConfig("akka.remote.dot-netty.tcp"));
        var transport = new TcpTransport(Sys, config);
        _transports.Add(transport);
        return transport;
    }

    /// <summary>Two ends of one connection: the one that connected, and the one that accepted.</summary>
    private protected async Task<(TestEnd Client, TestEnd Server)> ConnectAsync()
    {
        var inbound = new InboundAssociations();
        var (address, listener) = await Transport().Listen();
        listener.SetResult(inbound);
        var outbound = Transport();
        await outbound.Listen();
        var client = new TestEnd(await outbound.Associate(address));
        return (client, new TestEnd(await inbound.NextAsync()));
    }

    protected override void AfterAll()
    {
        Task.WaitAll([.. _transports.Select(transport => transport.Shutdown())], Patience);
        base.AfterAll();
    }

    /// <summary>A frame as it stands on the wire.</summary>
    protected static byte[] Frame(int announced, int sent)
    {
        var frame = new byte[4 + sent];
        BinaryPrimitives.WriteInt32LittleEndian(frame, announced);
        return frame;
    }

    protected static async Task<Socket> ConnectPlainAsync(Address address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, address.Port!.Value));
        return socket;
    }

    /// <summary>What a listening transport accepts.</summary>
    private protected sealed class InboundAssociations : IAssociationEventListener
    {
        private readonly Channel<AssociationHandle> _handles = Channel.CreateUnbounded<AssociationHandle>();

        public void Notify(IAssociationEvent ev) => _handles.Writer.TryWrite(((InboundAssociation)ev).Association);

        public Task<AssociationHandle> NextAsync() => _handles.Reader.ReadAsync().AsTask().WaitAsync(Patience);
    }

    /// <summary>One end of a connection and what arrives at it.</summary>
    private protected sealed class TestEnd : IHandleEventListener
    {
        private readonly Channel<IHandleEvent> _events = Channel.CreateUnbounded<IHandleEvent>();

        public TestEnd(AssociationHandle handle)
        {
            Handle = (TcpAssociation)handle;
            handle.ReadHandlerSource.SetResult(this);
        }

        public TcpAssociation Handle { get; }

        public void Notify(IHandleEvent ev) => _events.Writer.TryWrite(ev);

        public async Task<ByteString> ReceiveAsync() => ((InboundPayload)await NextAsync()).Payload;

        public Task<IHandleEvent> NextAsync() => _events.Reader.ReadAsync().AsTask().WaitAsync(Patience);

        public void Disassociate() => Handle.Disassociate("the test ends it", NoLogger.Instance);
    }
}

using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorCluster.Remoting;

/// <summary>
/// Akka.NET's DotNetty transport, with a limit on connections that have sent no greeting. DotNetty accepts any number, so idle connections
/// could use up the process's file descriptors.
/// </summary>
internal sealed class LimitedDotNetty : Transport, IAssociationEventListener
{
    private const string InnerClass = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly Transport _inner;
    private readonly UngreetedConnections<Inbound> _ungreeted = new(OpenFiles.ForUngreeted, each => each.IsClosed, each => each.Close());
    private IAssociationEventListener? _remoting;

    /// <summary>Called by remoting, which finds this class by its name in the settings.</summary>
    public LimitedDotNetty(ActorSystem system, Config config)
    {
        const BindingFlags flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
#pragma warning disable RS0030 // Akka.NET publishes this name as its transport-class setting. Without the class, the start fails.
        _inner = (Transport)Activator.CreateInstance(Type.GetType(InnerClass, throwOnError: true)!, flags, null, [system, config], null)!;
#pragma warning restore RS0030
        System = system;
        Config = config;
        SchemeIdentifier = _inner.SchemeIdentifier;
        MaximumPayloadBytes = _inner.MaximumPayloadBytes;
    }

    public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _inner.Associate(remoteAddress);

    public override Task<bool> ManagementCommand(object message) => _inner.ManagementCommand(message);

    public override Task<bool> Shutdown() => _inner.Shutdown();

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (address, innerEvents) = await _inner.Listen();
        var events = new TaskCompletionSource<IAssociationEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        AcceptAsync().Observe("accepting peers", System.Log);
        return (address, events);

        async Task AcceptAsync()
        {
            _remoting = await events.Task;
            innerEvents.TrySetResult(this);
        }
    }

    void IAssociationEventListener.Notify(IAssociationEvent ev)
    {
        if (ev is not InboundAssociation accepted)
        {
            _remoting!.Notify(ev);
            return;
        }

        var connection = new Inbound(accepted.Association, _ungreeted);
        _ungreeted.Add(connection);
        connection.ReadAsync().Observe("receiving from a peer", System.Log);
        _remoting!.Notify(new InboundAssociation(connection));
    }

    /// <summary>An accepted connection. It passes everything on, and watches for the greeting.</summary>
    private sealed class Inbound(AssociationHandle inner, UngreetedConnections<Inbound> ungreeted)
        : AssociationHandle(inner.LocalAddress, inner.RemoteAddress), IHandleEventListener
    {
        private IHandleEventListener? _reader;
        private volatile bool _isClosed;
        private bool _hasReceived;

        public bool IsClosed => _isClosed;

        public async Task ReadAsync()
        {
            _reader = await ReadHandlerSource.Task;
            inner.ReadHandlerSource.TrySetResult(this);
        }

        public override bool Write(ByteString payload) => inner.Write(payload);

        [Obsolete("Remoting calls the overload with a reason.")]
        public override void Disassociate() => Close();

        public void Close()
        {
            _isClosed = true;
            inner.Disassociate("it is closed", NoLogger.Instance);
        }

        public void Notify(IHandleEvent ev)
        {
            if (ev is Disassociated)
            {
                _isClosed = true;
            }
            else if (!_hasReceived && ev is InboundPayload first)
            {
                _hasReceived = true;
                if (PeerGreeting.Read(first.Payload.Memory) is not null)
                {
                    ungreeted.Remove(this);
                }
            }

            _reader!.Notify(ev);
        }
    }
}

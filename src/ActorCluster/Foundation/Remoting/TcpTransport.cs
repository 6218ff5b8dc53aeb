using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActorCluster.Client.Wire;
using ActorCluster.Tls;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorCluster.Remoting;

/// <summary>
/// Remoting over plain sockets, for much less processor time than DotNetty. It sends the same frames and reads the same settings, so nodes
/// with either transport can talk to each other, unless <c>actorcluster.tls.peers</c> is set.
/// </summary>
internal sealed class TcpTransport : Transport
{
    /// <summary>Further connections, such as a port scanner's, get no thread of their own.</summary>
    private const int MaxConnectionsWithThreads = 32;

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Goodbye = TimeSpan.FromMilliseconds(200);

    private readonly TcpSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly TimeSpan _flushWait;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TcpAssociation, bool> _associations = new();
    private readonly UngreetedConnections<Socket> _ungreeted =
        new(OpenFiles.ForUngreeted, socket => socket.SafeHandle.IsClosed, socket => socket.Dispose());

    private readonly PeerRestarts _restarts = new();
    private readonly PeerEncryption? _encryption;
    private readonly WrongAddresses _wrong;
    private Socket? _listener;
    private Address? _localAddress;

    /// <summary>Called by remoting, which finds this class by its name in the settings.</summary>
    public TcpTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        _settings = TcpSettings.Read(config);
        _log = Logging.GetLogger(system, typeof(TcpTransport));
        _flushWait = system.Settings.Config.GetTimeSpan("akka.remote.flush-wait-on-shutdown");
        MaximumPayloadBytes = _settings.MaxPayloadBytes;
        _wrong = new WrongAddresses(system.Scheduler, place => _associations.Keys.Any(open => place.Equals(open.Dialled)));
        var tls = system.Settings.Setup.Get<PeerTls>();
        _encryption = tls.HasValue ? new PeerEncryption(tls.Value, _settings.ConnectionTimeout / 2, _log) : null;
    }

    public override bool IsResponsibleFor(Address remote) => true;

    /// <exception cref="SocketException">The address is taken, or is none of this machine's.</exception>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var address = await ResolveAsync(_settings.Hostname);
        _listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (address.Equals(IPAddress.IPv6Any))
        {
            _listener.DualMode = true;
        }

        _listener.Bind(new IPEndPoint(address, _settings.Port));
        _listener.Listen(_settings.Backlog);
        var port = _settings.PublicPort > 0 ? _settings.PublicPort : ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _localAddress = AddressOf(_settings.PublicHostname, port);
        var events = new TaskCompletionSource<IAssociationEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        AcceptAsync(_listener, events.Task).Observe("accepting peers", _log);
        return (_localAddress, events);
    }

    /// <summary>
    /// Connects, and tries again for half of the connection timeout, which leaves the other half to the handshake: a node that has just
    /// restarted is reached at once, without the pause that remoting makes after a failure.
    /// </summary>
    /// <exception cref="InvalidAssociationException">Nothing answered in that time.</exception>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var host = remoteAddress.Host.Trim('[', ']');
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        giveUp.CancelAfter(_settings.ConnectionTimeout / 2);
        var round = _restarts.BeginDial(remoteAddress);
        Socket? socket = null;
        try
        {
            socket = await TcpDialer.ConnectAsync(
                async stop => _wrong.Without(remoteAddress, await HostAddresses.System.OfAsync(host, stop)),
                remoteAddress.Port!.Value,
                giveUp.Token);
            var dialled = (IPEndPoint)socket.RemoteEndPoint!;
            var tls = _encryption is null ? null : await _encryption.ConnectAsync(socket, host, _stopping.Token);
            if (_encryption is not null && tls is null)
            {
                _wrong.NoteFailedTls(remoteAddress, dialled.Address);
                throw new InvalidAssociationException($"{remoteAddress}: TLS has failed");
            }

            return Begin(socket, tls, remoteAddress, round);
        }
        catch (Exception cause) when (cause is IOException or SocketException or OperationCanceledException)
        {
            socket?.Dispose();
            throw new InvalidAssociationException($"{remoteAddress}: {cause.Message}");
        }
    }

    /// <returns>Whether all that was to be sent was sent.</returns>
    public override async Task<bool> Shutdown()
    {
        await _stopping.CancelAsync();
        _listener?.Dispose();
        var associations = _associations.Keys.ToList();
        var closed = Task.WhenAll(associations.Select(association => association.WhenClosed));
        // Remoting is ending each of them, with a message that tells the other side that this is no failure.
        await ((Task)closed).WaitAsync(Goodbye).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        associations.ForEach(association => association.Disassociate("remoting stops", _log));
        return (await closed).All(allSent => allSent);
    }

    private async Task AcceptAsync(Socket listener, Task<IAssociationEventListener> events)
    {
        var remoting = await events;
        while (true)
        {
            try
            {
                AdmitAsync(await listener.AcceptAsync(_stopping.Token), remoting).Observe("admitting a peer", _log);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (SocketException cause)
            {
                // The other side has gone again, or this process has no file descriptor left for now.
                _log.Warning("{0}: could not accept a connection: {1}", _localAddress, cause.Message);
                await Task.Delay(AcceptPause);
            }
        }
    }

    /// <summary>A slow handshake does not delay other connections.</summary>
    private async Task AdmitAsync(Socket socket, IAssociationEventListener remoting)
    {
        _ungreeted.Add(socket);
        try
        {
            var remote = (IPEndPoint)socket.RemoteEndPoint!;
            var host = (remote.Address.IsIPv4MappedToIPv6 ? remote.Address.MapToIPv4() : remote.Address).ToString();
            var tls = _encryption is null ? null : await _encryption.AcceptAsync(socket, host, _stopping.Token);
            if (_encryption is null || tls is not null)
            {
                remoting.Notify(new InboundAssociation(Begin(socket, tls, AddressOf(host, remote.Port), dialRound: null)));
            }
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            socket.Dispose();
            _log.Warning("{0}: could not accept a connection: {1}", _localAddress, cause.Message);
        }
    }

    private TcpAssociation Begin(Socket socket, SslStream? tls, Address remoteAddress, int? dialRound)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        if (_settings.SendBufferBytes > 0)
        {
            socket.SendBufferSize = _settings.SendBufferBytes;
        }

        if (_settings.ReceiveBufferBytes > 0)
        {
            socket.ReceiveBufferSize = _settings.ReceiveBufferBytes;
        }

        // Messages arrive on accepted connections. A TLS handshake has already given the socket to .NET's polling thread.
        var hasThread = dialRound is null && tls is null && OperatingSystem.IsLinux() && _associations.Count < MaxConnectionsWithThreads;
        var association = new TcpAssociation(_localAddress!, remoteAddress, socket, tls, _settings, _flushWait, _log)
        {
            Dialled = dialRound is null ? null : (IPEndPoint?)socket.RemoteEndPoint,
            Reader = hasThread ? new(socket) : null,
            OnGreeted = () => _ungreeted.Remove(socket),
            Admits = (made, greeting) => dialRound is { } round ? AdmitsAnswer(made, greeting, round) : _restarts.AdmitsCall(greeting),
        };
        _associations[association] = true;
        ForgetAsync(association).Observe("closing a connection", _log);
        association.Start();
        return association;
    }

    /// <summary>
    /// Remoting takes whichever system answers for the one that it has dialled. If a stale name leads to another member, it files that
    /// member's ID under the wrong address and later quarantines it, which ends that node.
    /// </summary>
    private bool AdmitsAnswer(TcpAssociation association, PeerGreeting answer, int round)
    {
        var wanted = association.RemoteAddress;
        if (answer.IsFrom(wanted))
        {
            return _restarts.AdmitsAnswer(answer, round, association.WhenClosed);
        }

        _log.Warning(
            "{0}:{1} leads to {2}, where {3}:{4} answers: a name is stale, or an address is not written as in that node's file",
            wanted.Host, wanted.Port, association.Dialled, answer.Host, answer.Port);
        _wrong.Note(wanted, association.Dialled!.Address);
        return false;
    }

    private async Task ForgetAsync(TcpAssociation association)
    {
        await association.WhenClosed;
        _associations.TryRemove(association, out _);
        if (association is { Dialled: not null, RemoteAddress: var peer })
        {
            _encryption?.NoteAnswer($"{peer.Host}:{peer.Port}", association.HasReceived);
        }
    }

    private async Task<IPAddress> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        var wanted = _settings.PreferIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var addresses = await Dns.GetHostAddressesAsync(host);
        return Array.Find(addresses, found => found.AddressFamily == wanted) ?? addresses[0];
    }

    private Address AddressOf(string host, int port) =>
        new(SchemeIdentifier, System.Name, host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host, port);
}

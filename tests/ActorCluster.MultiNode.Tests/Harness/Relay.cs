using System.Net;
using System.Net.Sockets;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>Stands between an application and a server, and loses what a test tells it to.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _target;
    private volatile Mode _mode = new(true, true);
    private int _packets;

    public Relay(string target)
    {
        _target = IPEndPoint.Parse(target);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public int Packets => Volatile.Read(ref _packets);

    public string Hocon => $"akka.actorcluster.endpoints = \"{Address}\"\n";

    public void LoseAnswers() => _mode = _mode with { Answers = false };

    public void LoseAll() => _mode = _mode with { Requests = false, Answers = false };

    /// <summary>Closes all connections, and each new one at once.</summary>
    public void Refuse() => Interlocked.Exchange(ref _mode, new Mode(false, false) { Accepts = false }).Ended.SetResult();

    /// <summary>Closes the connections that have lost something.</summary>
    public void Mend() => Interlocked.Exchange(ref _mode, new Mode(true, true)).Ended.SetResult();

    public void Dispose()
    {
        _listener.Dispose();
        Mend();
    }

    private async Task CopyAsync(Socket from, Socket to, Func<bool> passes)
    {
        var buffer = new byte[64 << 10];
        while (await from.ReceiveAsync(buffer) is > 0 and var read)
        {
            await to.SendAsync(buffer.AsMemory(0, passes() ? read : 0));
            Interlocked.Increment(ref _packets);
        }
    }

    private async Task AcceptAsync()
    {
        using var client = await _listener.AcceptSocketAsync();
        _ = AcceptAsync();
        if (_mode is not { Accepts: true, Ended: var ended })
        {
            return;
        }

        using var node = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = client.NoDelay = true };
        await node.ConnectAsync(_target);
        await Task.WhenAny(
            CopyAsync(client, node, () => _mode is { Requests: true } mode && mode.Ended == ended),
            CopyAsync(node, client, () => _mode is { Answers: true } mode && mode.Ended == ended),
            ended.Task);
    }

    private sealed record Mode(bool Requests, bool Answers)
    {
        public bool Accepts { get; init; } = true;

        public TaskCompletionSource Ended { get; } = new();
    }
}

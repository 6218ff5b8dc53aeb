using System.Collections.Concurrent;
using System.Net.Sockets;
using Grpc.Net.Client;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

/// <summary>An unchanged worker of Microsoft's SDK, whose connections a test can end as a crash would.</summary>
internal sealed class SdkWorker : IAsyncDisposable
{
    private readonly ConcurrentQueue<Socket> _sockets = [];
    private readonly GrpcChannel _channel;
    private readonly CompletionCounter _counter;
    private readonly IHost _host;
    private volatile bool _isDead;

    private SdkWorker(string address, Action<DurableTaskRegistry> tasks, Action<IDurableTaskWorkerBuilder>? configure)
    {
        var handler = new SocketsHttpHandler { ConnectCallback = ConnectAsync, UseProxy = false };
        _channel = GrpcChannel.ForAddress(address, new() { HttpHandler = _counter = new(handler), DisposeHttpClient = true });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var worker = builder.Services.AddDurableTaskWorker().UseGrpc(_channel).AddTasks(tasks).UseWorkItemFilters();
        worker.Configure(options => options.EnableEntitySupport = true);
        configure?.Invoke(worker);
        _host = builder.Build();
    }

    /// <summary>How many of its activities' results the node has accepted or refused.</summary>
    public int Completions => _counter.Count;

    public static async Task<SdkWorker> StartAsync(
        string address, Action<DurableTaskRegistry> tasks, Action<IDurableTaskWorkerBuilder>? configure = null)
    {
        var worker = new SdkWorker(address, tasks, configure);
        await worker._host.StartAsync();
        return worker;
    }

    /// <summary>Resets its connections, and lets it make no new ones.</summary>
    public void Kill()
    {
        _isDead = true;
        Disconnect();
    }

    public void Revive() => _isDead = false;

    /// <summary>Resets its connections. It then reconnects, like a process that is restarted.</summary>
    public void Disconnect()
    {
        while (_sockets.TryDequeue(out var socket))
        {
            socket.Close(timeout: 0);
        }
    }

    /// <summary>Cancels its stream, and keeps its connection.</summary>
    public Task StopAsync() => _host.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        _channel.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = _isDead
            ? throw new SocketException((int)SocketError.NetworkDown)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _sockets.Enqueue(socket);
        await socket.ConnectAsync(context.DnsEndPoint, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private sealed class CompletionCounter(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            Interlocked.Add(ref _count, request.RequestUri!.Segments[^1] == "CompleteActivityTask" ? 1 : 0);
            return response;
        }
    }
}

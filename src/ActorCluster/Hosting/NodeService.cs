using ActorCluster.Sagas;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>
/// Starts and stops a node with its host. It stops in the order that loses nothing: leadership goes to another member while everything is
/// still served; then the host's own services end, which may use the node until they have; then its actors.
/// </summary>
internal sealed partial class NodeService(
    HostedNode hosted, ActorClusterOptions options, IHostApplicationLifetime host, ILogger<NodeService> log)
    : IHostedLifecycleService, IAsyncDisposable
{
    private static readonly TimeSpan StepsEndWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HostStartsWithin = TimeSpan.FromSeconds(30);

    private ClientListener? _clients;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var node = hosted.Node;
        if (options.ServesClients)
        {
            LogFolder(node.Name.Name, Path.GetFullPath(node.Settings.DataDirectory));
            _clients = await ListenAsync(node);
            LogServing(node.Name.Name, node.Settings.Self.Client.ToString(), node.Settings.Self.Http.ToString());
            LogDashboard($"{node.Settings.Tls.ClientScheme}://{node.Settings.Self.Http}");
        }

        StopHostWithNodeAsync(node).Observe("stopping the host with its node");
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => hosted.Started?.StepAsideAsync() ?? Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _clients?.StopAsync() ?? Task.CompletedTask;

    /// <summary>Canceled steps still use the host's services, which are disposed of next.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (hosted.Started is not { } node)
        {
            return;
        }

        await node.StopAsync();
        if (node.HasUnarchivedWrites)
        {
            Environment.ExitCode = 1;
        }

        if (node.SagaCalls.Running is { Count: > 0 } steps)
        {
            LogWaiting(node.Name.Name, steps.Count);
            await Task.WhenAny(Task.WhenAll(steps), Task.Delay(StepsEndWithin, cancellationToken));
        }
    }

    /// <summary>A node that replaces another starts here, when the host has made all its hosted services.</summary>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.FromResult(hosted.Start(cancellationToken));

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Also a host that is disposed of without a stop gives its addresses back.</summary>
    public ValueTask DisposeAsync() => _clients is { } clients ? new(Task.Run(() => clients.DisposeAsync().AsTask())) : default;

    /// <summary>An application that sets no addresses has the usual ones, and may not know of them.</summary>
    private static async Task<ClientListener> ListenAsync(ClusterNode node)
    {
        try
        {
            return await ClientListener.StartAsync(node);
        }
        catch (IOException e) when (e.InnerException is AddressInUseException)
        {
            var member = $"{HostSettings.Section}:Members:{node.Name.Name}";
            throw new IOException(
                $"{e.Message.TrimEnd('.')}. The node serves other programs there: "
                + $"set Client, Http and Remoting of {member}, or ServesClients = false. {HostedNode.SecondNode}",
                e.InnerException);
        }
    }

    /// <summary>Nothing that uses the node can go on after it has failed. The exit code tells whoever watches the process.</summary>
    private async Task StopHostWithNodeAsync(ClusterNode node)
    {
        await node.WhenTerminated;
        if (node.Failed is { } failure)
        {
            Environment.ExitCode = 1;
            try
            {
                LogFailed(node.Name.Name, failure.What);
                await PrepareRejoinAsync(node);
            }
            finally
            {
                // A full disk can fail both the node and its logger.
                // A stop would cancel a start under way, and that aborts the process. But the start may also wait for the node.
                await Task.Delay(HostStartsWithin, host.ApplicationStarted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
                host.StopApplication();
            }
        }
    }

    /// <summary>
    /// The application holds this node, so only the next process can run the new member. That asks the others at their client addresses.
    /// </summary>
    private async Task PrepareRejoinAsync(ClusterNode node)
    {
        var rejoin = node.RejoinUntil(Task.Delay(Timeout.Infinite, host.ApplicationStopping));
        if (options.ServesClients && rejoin.IsNeeded)
        {
            LogRejoin((await rejoin.TryAsync()).Text);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Outcome}")]
    private partial void LogRejoin(string outcome);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Node} keeps its data in {Folder}")]
    private partial void LogFolder(string node, string folder);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Node} serves clients at {Client} and HTTP at {Http}")]
    private partial void LogServing(string node, string client, string http);

    [LoggerMessage(Level = LogLevel.Information, Message = "The dashboard is at {Url}")]
    private partial void LogDashboard(string url);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Node} waits for {Count} canceled saga steps to end")]
    private partial void LogWaiting(string node, int count);

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Node} has failed, and its host stops: {Reason}")]
    private partial void LogFailed(string node, string reason);
}

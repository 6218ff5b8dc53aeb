using System.Net.Sockets;
using ActorCluster.Archive.Succession;
using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Hosting.InProcess;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Settings;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>
/// The node of an application: it starts when somebody first asks for it, at the latest with the host, and ends with the host's services.
/// A node with an empty ephemeral disk ends its predecessor, so it starts as late as it can, and only after the host's validation.
/// </summary>
internal sealed class HostedNode : IAsyncDisposable
{
    private const string LogsToHost = """
        akka {
          loggers = ["ActorCluster.Hosting.HostLogger, ActorCluster"]
          stdout-loglevel = OFF
        }
        """;

    /// <summary>The usual cause of an address that is in use.</summary>
    public const string SecondNode = "If another instance has the address, connect to its node with AddActorClusterClient";

    /// <summary>A cluster of one serves within moments, unless it has a long log to apply.</summary>
    private static readonly TimeSpan ServesWithin = TimeSpan.FromSeconds(30);

    private readonly AsyncLocal<bool> _isValidating = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly IServiceProvider _services;
    private readonly ValueSerializer _values;
    private readonly Lazy<ClusterNode> _node;
    private volatile bool _mustValidateOptions;
    private volatile bool _isResolving;

    /// <exception cref="SettingsException">The settings are wrong: all errors at once.</exception>
    public HostedNode(ActorClusterOptions options, IServiceProvider services)
    {
        var host = services.GetService<IConfiguration>();
        var name = options.Node ?? (options.Configuration ?? host)?[$"{HostSettings.Section}:{HostSettings.NodeKey}"];
        var (given, overrides) = (options.Settings(host), services.GetService<NodeOverrides>());
        (var settings, NodeId node) = HostSettings.Complete(overrides?.Settings(given) ?? given, name);
        var environment = services.GetService<IHostEnvironment>();
        var first = new FirstStart
        {
            IsDevelopment = environment?.IsDevelopment() == true,
            WasRelative = FirstStart.IsRelative(settings),
            Cancellation = _abort.Token,
        };
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(_abort.Cancel);
        settings = HostSettings.AnchorData(settings, node, environment?.ContentRootPath);
        options.Json ??= overrides?.Json;
        options.ServesClients &= overrides is null && HostSettings.ServesClients(options.Configuration ?? host);
        var loggers = services.GetService<ILoggerFactory>();
        var lifetime = new ApplicationLifetime(services);
        Setup[] setups = loggers is null ? [lifetime] : [lifetime, new HostLoggerSetup(loggers)];
        setups = overrides is null ? setups : [.. setups, overrides.Time];
        settings = loggers is null ? settings : settings.WithFallback(ConfigurationFactory.ParseString(LogsToHost));
        SagaDefinition[] sagas = [.. options.Sagas.Select(saga => saga(services))];
        ProjectionClass[] projections = [.. options.Projections.Select(projection => projection(services))];
        var platform = services.GetService<NodePlatform>();
        _services = services;
        _values = ValueSerializer.For(options.Json);
        var takesOver = settings.HasPath($"actorcluster.archive.{ArchiveSettings.RestoreKey}")
            && AutomaticRestore.IsDue(NodeSettings.Read(settings, node));
        _mustValidateOptions = takesOver;
        _node = new(() =>
        {
            first = first with { Approve = takesOver ? ValidateWork() : null };
            return Start(node, () => ClusterNode.Start(settings, node, null, sagas, projections, setups, _values, platform, first));
        });
        _ = takesOver ? null : Node;
    }

    /// <summary>Starts the node if it has not started. A failed start throws the same exception again.</summary>
    public ClusterNode Node
    {
        get
        {
            if (_isValidating.Value && !_node.IsValueCreated)
            {
                throw new NodeNeededException();
            }

            // Options remember a failure, so a validator that needs the node gets it.
            if (_mustValidateOptions)
            {
                _mustValidateOptions = false;
                ValidateOptions();
            }

            return _node.Value;
        }
    }

    /// <summary>Null until the node has started.</summary>
    public ClusterNode? Started => _node.IsValueCreated ? _node.Value : null;

    /// <summary>As <see cref="Node"/>, for a caller that may be a service under construction: see <see cref="NodeResolution"/>.</summary>
    public ClusterNode Resolve()
    {
        if (Started is { } started)
        {
            return started;
        }

        var wasResolving = _isResolving;
        _isResolving = true;
        try
        {
            return Node;
        }
        finally
        {
            _isResolving = wasResolving;
        }
    }

    public ActorClusterClient CreateClient()
    {
        if (Started is { } node)
        {
            return node.CreateClient();
        }

        var calls = new ClusterCalls(new DeferredTransport(Resolve), ClusterCalls.RetryTime(null), () => Resolve().CredentialsForMembers());
        return new(calls with { Values = _values, FollowsScope = true });
    }

    /// <summary>As <see cref="Node"/>. A node that replaces another gives up at a cancellation, unless it has taken over.</summary>
    public ClusterNode Start(CancellationToken cancellation)
    {
        using (cancellation.Register(_abort.Cancel))
        {
            return Node;
        }
    }

    /// <summary>Starts the node, and gives a cluster of one the time to serve. If it fails instead, its host is stopped.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        if (Start(cancellation).Settings.Members.Count == 1)
        {
            await Node.WhenServing.WaitAsync(ServesWithin, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public ValueTask DisposeAsync() => new(Started?.StopAsync() ?? Task.CompletedTask);

    private static ClusterNode Start(NodeId node, Func<ClusterNode> start)
    {
        try
        {
            return start();
        }
        catch (SettingsException refusal) when (refusal.Errors is [{ Rule: DataDirectory.InUse } error])
        {
            const string InTests = "In tests, give each host a node of its own: call UseActorClusterTestNode in ConfigureTestServices";
            throw new SettingsException([error with { Rule = $"{error.Rule}. {InTests}" }]);
        }
        catch (RemoteTransportException taken)
            when (taken.GetBaseException().GetBaseException() is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse })
        {
            var separate = $"For a separate cluster, set Client, Http and Remoting of {HostSettings.Section}:Members:{node.Name}";
            throw new RemoteTransportException($"{taken.Message}. {SecondNode}. {separate}", taken);
        }
    }

    /// <summary>The caller blocks its thread, so no continuation may wait for that thread's context.</summary>
    private static T StartWithoutContext<T>(Func<T> start) where T : Task
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return start();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private void ValidateOptions()
    {
        try
        {
            StartWithoutContext(() => HostValidation.ValidateOptionsAsync(_services)).GetAwaiter().GetResult();
        }
        catch (InvalidOperationException needed) when (_isResolving && ScopedInstance.IsOfContainer(needed))
        {
            WarnOfEarlyTakeover(needed);
        }
        catch
        {
            _mustValidateOptions = true;
            throw;
        }
    }

    private Action<IReadOnlyDictionary<string, string>>? ValidateWork()
    {
        _isValidating.Value = true;
        NodeResolution.IsInProgress = _isResolving;
        try
        {
            return StartWithoutContext(() => HostValidation.ValidateWorkAsync(_services)).GetAwaiter().GetResult();
        }
        catch (Exception needed) when (needed is NodeNeededException || NodeResolution.Excuses(needed))
        {
            WarnOfEarlyTakeover(needed);
            return null;
        }
        finally
        {
            _isValidating.Value = false;
            NodeResolution.IsInProgress = false;
        }
    }

    private void WarnOfEarlyTakeover(Exception cause) =>
        _services.GetService<ILogger<HostedNode>>()?.LogWarning(cause, "The node takes over before its host is fully validated");
}

using System.Net.Sockets;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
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

    /// <exception cref="SettingsException">The settings are wrong: all errors at once.</exception>
    public HostedNode(ActorClusterOptions options, IServiceProvider services)
    {
        var host = services.GetService<IConfiguration>();
        var name = options.Node ?? (options.Configuration ?? host)?[$"{HostSettings.Section}:{HostSettings.NodeKey}"];
        var (given, overrides) = (options.Settings(host), services.GetService<NodeOverrides>());
        (var settings, NodeId node) = HostSettings.Complete(overrides?.Settings(given) ?? given, name);
        settings = HostSettings.AnchorData(settings, node, services.GetService<IHostEnvironment>()?.ContentRootPath);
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
        try
        {
            Node = ClusterNode.Start(settings, node, null, sagas, projections, setups, ValueSerializer.For(options.Json), platform);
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

    public ClusterNode Node { get; }

    public ValueTask DisposeAsync() => new(Node.StopAsync());
}

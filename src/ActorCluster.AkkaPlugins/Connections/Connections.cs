using ActorCluster.Settings;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;

namespace ActorCluster.AkkaPlugins;

/// <summary>The connections of one actor system. They end with it.</summary>
internal sealed class Connections(ActorSystem system) : IExtension
{
    private readonly Dictionary<ConnectionSettings, Connection> _open = [];

    /// <exception cref="SettingsException">The settings are wrong.</exception>
    /// <exception cref="FormatException">An endpoint or a PEM file is wrong.</exception>
    public static Connection Of(ActorSystem system, Config plugin) =>
        system.WithExtension<Connections, Provider>().Open(ConnectionSettings.Read(system.Settings.Config, plugin));

    private Connection Open(ConnectionSettings settings)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(settings, out var connection))
            {
                ITransport transport = settings.Endpoints.Length > 0 ? new RemoteTransport(settings) : new LocalTransport(OwnNode());
                _open[settings] = connection = new Connection(settings, transport);
                system.WhenTerminated.ContinueWith(_ => connection.Dispose(), TaskScheduler.Default);
            }

            return connection;
        }
    }

    private ClusterNode OwnNode() =>
        system.Settings.Setup.Get<ActorClusterSetup>().Value?.Node
        ?? system.Settings.Setup.Get<DependencyResolverSetup>().Value?.DependencyResolver.GetService<ClusterNode>()
        ?? throw new SettingsException([new SettingsError(
            $"{ConnectionSettings.Section}.endpoints",
            null,
            "name the nodes' client addresses, or run a node in this process with AddActorCluster or an ActorClusterSetup")]);

    private sealed class Provider : ExtensionIdProvider<Connections>
    {
        public override Connections CreateExtension(ExtendedActorSystem system) => new(system);
    }
}

using ActorCluster.Hosting;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>The connections of one actor system. They end with it.</summary>
internal sealed class SharedConnections(ActorSystem system) : IExtension
{
    private readonly Dictionary<ConnectionSettings, Connection> _open = [];

    /// <exception cref="SettingsException">The settings are wrong.</exception>
    /// <exception cref="FormatException">An endpoint or a PEM file is wrong.</exception>
    public static Connection Of(ActorSystem system, Config plugin) =>
        system.WithExtension<SharedConnections, Provider>().Open(ConnectionSettings.Read(system.Settings.Config, plugin));

    /// <summary>
    /// With wrong settings, this connection refuses every call. If a plugin's constructor threw instead, Akka would log its section with
    /// the password, and persistent actors would wait for their recovery's timeout.
    /// </summary>
    public static Connection OfActor(ActorSystem system, Config plugin)
    {
        try
        {
            return Of(system, plugin);
        }
        catch (Exception wrong) when (wrong is SettingsException or FormatException)
        {
            var reason = $"the settings of an ActorCluster plugin are wrong: {wrong.Message}";
            system.Log.Error("{0}", reason);
            var defaults = ConnectionSettings.Read(ActorClusterPlugins.DefaultConfig, Config.Empty);
            return new Connection(defaults, calls: null, system.Scheduler) { Refusal = reason };
        }
    }

    private Connection Open(ConnectionSettings settings)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(settings, out var connection))
            {
                // Each call has a deadline of its own.
                var calls = settings.Endpoints.Length > 0 ? settings.ToClientOptions().ToCalls() : OwnNode().CreateCalls();
                _open[settings] = connection = new Connection(settings, calls with { RetryFor = TimeSpan.MaxValue }, system.Scheduler);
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

    private sealed class Provider : ExtensionIdProvider<SharedConnections>
    {
        public override SharedConnections CreateExtension(ExtendedActorSystem system) => new(system);
    }
}

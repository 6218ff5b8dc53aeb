using System.Net.Sockets;
using ActorCluster.Hocon;
using ActorCluster.Remoting;
using ActorCluster.Runtime;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace ActorCluster.Settings;

/// <summary>
/// What the actor system is told: first what follows from the node's settings, then <c>akka</c> of the deployment, then <c>akka</c> of
/// reference.conf.
/// </summary>
internal static class AkkaConfiguration
{
    /// <summary>The cluster role that says which member an address belongs to.</summary>
    public const string RolePrefix = "node-";

    private const string DurableData = "akka.cluster.distributed-data.durable";

    // DotNetty fails at once where a node is down, and each failure is logged: so it tries less often.
    private static readonly Config DotNetty = ConfigurationFactory.ParseString("""
        akka.remote {
          retry-gate-closed-for = 1s
          dot-netty.tcp.transport-class = "ActorCluster.Remoting.LimitedDotNetty, ActorCluster"
        }
        """);

    // Akka.DistributedData has one store. An application that sets it has it for its own data: what it does not say is as that package has it.
    private static readonly Config OtherDurableData = ConfigurationFactory.ParseString($$"""
        {{DurableData}} {
          keys = []
          store-actor-class = "Akka.DistributedData.LightningDB.LmdbDurableStore, Akka.DistributedData.LightningDB"
        }
        """);

    public static Config Of(NodeSettings settings, Config deployment)
    {
        var config = ConfigurationFactory.ParseString(Derived(settings))
            .WithFallback(deployment)
            .WithFallback(deployment.HasPath(DurableData) ? OtherDurableData : ConfigurationFactory.ParseString(SharedFile(settings)))
            .WithFallback(TcpSettings.NeedDotNetty(deployment) ? DotNetty : Config.Empty)
            .WithFallback(NodeSettingsReader.Reference());
        return settings.Journal.IsBuiltIn ? config : config.WithFallback(SqlPlugin.Load(settings.Journal).Defaults);
    }

    /// <summary>Makes the node's actor system.</summary>
    /// <exception cref="RemoteTransportException">Remoting cannot listen at its address.</exception>
    public static ActorSystem Create(NodeSettings settings, Config deployment, params IReadOnlyList<Setup> setups)
    {
        try
        {
            var setup = ActorSystemSetup.Create(
                [BootstrapSetup.Create().WithConfig(Of(settings, deployment)), new LogFilterSetup([new LostPeerLogFilter()]), .. setups]);
            if (settings.Journal.IsFileOfSqlPlugin)
            {
                SqlPlugin.CloseConnections(settings.Journal);
                setup = SqlPlugin.Load(settings.Journal).AddFullFlush(setup, settings.Journal);
            }

            var system = ActorSystem.Create(settings.ClusterName, settings.Tls.Peers is { } tls ? setup.And(tls) : setup);
            if (system.Scheduler is SleepingScheduler scheduler)
            {
                var machine = TimeSetup.Find(system)
                    ?? new SteadyTime(BootTime.OfMachine, settings.TrustedClockJump, line => system.Log.Warning("{0}", line));
                scheduler.Clock = new(machine);
            }

            if (settings.Journal.IsFileOfSqlPlugin)
            {
                system.RegisterOnTermination(() => SqlPlugin.CloseConnections(settings.Journal));
            }

            return system;
        }
        catch (AggregateException cause) when (cause.GetBaseException() is SocketException or RemoteTransportException)
        {
            // Akka.NET's remoting wraps what its transport throws, and DotNetty's transport wraps the reason once more.
            var reason = cause.GetBaseException().GetBaseException().Message;
            var advice = settings.ListenHost is { } host ? $" (listen-host is {host})"
                : Uri.CheckHostName(settings.Self.Remoting.Host) == UriHostNameType.Dns
                    ? ". If the name does not resolve to this machine yet, set actorcluster.listen-host"
                    : "";
            throw new RemoteTransportException($"{settings.Self.Remoting}: remoting cannot listen there: {reason}{advice}", cause);
        }
    }

    private static string Derived(NodeSettings settings)
    {
        var remoting = settings.Self.Remoting;
        var journal = settings.Journal;
        return $$"""
            akka {
              loglevel = {{settings.Log.Level}}
              actor.provider = cluster
              remote.dot-netty.tcp {
                hostname = {{Quote(settings.ListenHost?.ToString() ?? remoting.Host)}}
                {{(settings.ListenHost is null ? "" : $"public-hostname = {Quote(remoting.Host)}")}}
                port = {{remoting.Port}}
              }
              cluster {
                roles = [{{Quote(RolePrefix + settings.Name.Name)}}]
                seed-nodes = [] # PeerWatcher joins, with remoting's own protocol in the addresses.
              }
              persistence.journal {
                plugin = "akka.persistence.journal.{{(journal.IsSegments ? "segments" : journal.IsBuiltIn ? "actorcluster" : "sql")}}"
                actorcluster.connection-string = {{Quote(journal.ConnectionString)}}
                sql {
                  connection-string = {{Quote(journal.ConnectionString)}}
                  {{(journal.IsFileOfSqlPlugin ? $"plugin-id = {SqlPlugin.Id}" : "")}}
                  provider-name = {{Quote(journal.Provider)}}
                  default.journal.table-name = {{Quote(journal.Table)}}
                  auto-initialize = {{(journal.HasTable ? "off" : "on")}}
                }
              }
            }
            """;
    }

    private static string SharedFile(NodeSettings settings) => $"{DurableData}.actorcluster-file = {Quote(DataDirectory.SharedFile(settings))}";

    private static string Quote(string text) => HoconWriter.Quote(text);
}

using System.Diagnostics;
using ActorCluster.AkkaPlugins;
using ActorCluster.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Bank;

/// <summary>One of the five processes: a member of the application's Akka cluster, and a node that holds its leases and events.</summary>
internal static class Branch
{
    private const string CanBeCut = "akka.remote.dot-netty.tcp.applied-adapters = [trttl]";

    /// <summary>Far shorter than an application should have them, so that the sample ends soon.</summary>
    private const string ShortTimes = """
        akka.remote.retry-gate-closed-for = 1s
        akka.cluster {
          gossip-interval = 300ms
          leader-actions-interval = 300ms
          seed-node-timeout = 1s
          down-removal-margin = 1s
          failure-detector.acceptable-heartbeat-pause = 4s
          split-brain-resolver { stable-after = 4s, down-all-when-unstable = off }
          sharding { retry-interval = 500ms, lease-retry-interval = 500ms, shard-failure-backoff = 1s }
          singleton.lease-retry-interval = 500ms
        }
        """;

    public static async Task RunAsync(int number, string folder, Ports ports)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddActorCluster(node =>
        {
            (node.Node, node.ServesClients) = ($"n{number}", false);
            node.Hocon = $$"""
                actorcluster.data-directory = {{System.Text.Json.JsonSerializer.Serialize(folder)}}
                actorcluster.members { {{string.Join(", ", Enumerable.Range(0, Ports.Branches).Select(ports.Member))}} }
                {{CanBeCut}}
                """;
        });
        builder.Services.AddAkka("bank", akka => Configure(akka, number, ports));
        using var host = builder.Build();
        await host.Services.GetRequiredService<ClusterNode>().WhenServing.WaitAsync(TimeSpan.FromMinutes(2));
        await host.StartAsync();
        await new Teller(number, ports, host.Services).RunAsync();

        // Standard input has ended with the parent process. All five end at once, so there is nobody to hand shards to.
        Process.GetCurrentProcess().Kill();
    }

    private static void Configure(AkkaConfigurationBuilder akka, int number, Ports ports)
    {
        var lease = new ActorClusterLeaseOption
        {
            HeartbeatTimeout = TimeSpan.FromSeconds(10),
            HeartbeatInterval = TimeSpan.FromSeconds(1),
        };
        akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithActorClusterPersistence()
            .WithActorClusterLease(lease)
            .WithRemoting("127.0.0.1", ports.Application(number))
            .WithClustering(new ClusterOptions
            {
                SeedNodes = [$"akka.trttl.tcp://bank@127.0.0.1:{ports.Application(0)}"],
                SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease },
            })
            .WithShardRegion<Account>(
                "accounts",
                name => Props.Create(() => new Account(name)),
                HashCodeMessageExtractor.Create(10, message => (message as Deposit)?.Account),
                new ShardOptions { StateStoreMode = StateStoreMode.Persistence, LeaseImplementation = lease })
            .AddHocon($"akka.cluster.singleton.use-lease = {ActorClusterPlugins.Lease}\n{CanBeCut}\n{ShortTimes}", HoconAddMode.Prepend);
    }
}

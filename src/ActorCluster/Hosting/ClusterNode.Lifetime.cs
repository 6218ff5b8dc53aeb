using ActorCluster.Admission;
using ActorCluster.Archive;
using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Succession;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Journal;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace ActorCluster;

/// <content>Starting and stopping a node.</content>
public sealed partial class ClusterNode
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(8);

    private Task? _stopping;

    /// <summary>
    /// Reads the settings, creates the data directory and starts the actors. Returns before the node serves requests: see
    /// <see cref="WhenServing"/>.
    /// </summary>
    /// <param name="config">
    /// The deployment's HOCON: the <c>actorcluster</c> section, and any <c>akka</c> settings that override reference.conf.
    /// </param>
    /// <param name="name">The name of the member that this node runs.</param>
    /// <param name="sagas">Saga definitions written in C#. They must be the same at every node.</param>
    /// <exception cref="SettingsException">
    /// The settings are invalid, a saga file is not a valid definition, the data directory cannot be written or is in use, or a native
    /// library cannot be loaded. A cluster of one also throws it if it has no data, unless its data directory is absolute and exists.
    /// </exception>
    /// <exception cref="IOException">The node is set to restore itself from its archive, and cannot.</exception>
    /// <exception cref="RemoteTransportException">Remoting cannot listen at its address.</exception>
    /// <exception cref="ArgumentException">Two saga definitions have the same name, or a definition has no steps.</exception>
    public static ClusterNode Start(Config config, NodeId name, params IEnumerable<SagaDefinition> sagas) =>
        Start(config, name, null, sagas);

    /// <summary>
    /// Starts a node, which may have been added to an existing cluster, with a custom way to look up that cluster's members. Returns before
    /// the node serves requests: see <see cref="WhenServing"/>.
    /// </summary>
    /// <param name="lookup">
    /// Asks an existing cluster for its members if this node's journal is still empty. The request goes to the members that
    /// <c>actorcluster.join</c> names, or to those that answer this node's greeting. If the other members no longer talk to this node, the
    /// lookup also finds out whether it was removed. If null, the node asks at the members' client addresses.
    /// </param>
    /// <inheritdoc cref="Start(Config, NodeId, IEnumerable{SagaDefinition})"/>
    internal static ClusterNode Start(Config config, NodeId name, MemberLookup? lookup, params IEnumerable<SagaDefinition> sagas) =>
        Start(config, name, lookup, sagas, [], []);

    /// <inheritdoc cref="Start(Config, NodeId, MemberLookup, IEnumerable{SagaDefinition})"/>
    /// <param name="projections">Read models that the application defines as classes.</param>
    /// <param name="setups">Additional setups for the node's actor system.</param>
    /// <param name="values">The serializer with the application's JSON options.</param>
    /// <param name="platform">The disk, the network and the clock; by default those of this process.</param>
    /// <param name="first">What the host says about an empty folder.</param>
    internal static ClusterNode Start(
        Config config,
        NodeId name,
        MemberLookup? lookup,
        IEnumerable<SagaDefinition> sagas,
        IEnumerable<ProjectionClass> projections,
        IReadOnlyList<Setup> setups,
        ValueSerializer? values = null,
        NodePlatform? platform = null,
        FirstStart? first = null)
    {
        JsonReflection.Require();
        platform ??= NodePlatform.OfProcess;
        var settings = NodeSettings.Read(config, name);
        Exposure.RequireProtection(settings);
        RequiredLibraries.Load(settings);
        var features = FeatureList.Of(settings, sagas, projections, values ?? ValueSerializer.Default);
        first ??= new();
        settings = first.Decide(settings, config);
        var claim = platform.Disk.Claim(settings);

        // The tasks started here run as long as the node, and must not wait for the caller's UI thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            settings = DiskReserve.Fit(settings);
            Action<string> log = line => HostLoggerSetup.WriteEarly(setups, line);
            new AutomaticRestore(settings, features.Operations, log) { Approve = first.Approve }.Run(first.Cancellation);
            var move = new JournalMove(settings, log);
            settings = settings with { Journal = move.Run() };
            setups = [.. setups, settings.Journal.IsSegments ? SegmentLogs.OnDisk(settings) : new SqlMarks(settings)];
            DataDirectory.MakeJournal(settings);
            if (settings.Journal.IsPostgreSql)
            {
                settings = settings with { Journal = PostgresTables.Prepare(settings.Journal) };
            }

            var system = AkkaConfiguration.Create(settings, config, setups);
            if (NetworkShare.WarningFor(settings.DataDirectory) is { } warning)
            {
                system.Log.Warning("{0}", warning);
            }

            settings = settings with { RemotingProtocol = ((ExtendedActorSystem)system).Provider.DefaultAddress.Protocol };
            var node = new LocalNode(settings, system, platform, features);
            var snapshots = new DiskFolder(DataDirectory.SnapshotsFolder(settings)) { Stores = StoreFolder.Of(settings, system.Log) };
            var replica = node.Start(new(settings, LogScope.Of(system), node.Peers, snapshots, claim)
            {
                Lookup = lookup ?? new ClusterLookup(system.Log).MembersAsync,
                StartWarnings = move.Problem is { } problem ? [problem] : [],
            });
            return new ClusterNode(replica);
        }
        catch
        {
            claim.Dispose();
            throw;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>
    /// Transfers leadership if this node is the leader, leaves the cluster's gossip and stops all actors. Pending requests fail with an
    /// unknown outcome. Stopping takes a few seconds. If an actor is blocked, for example in a projection, the task completes after half a
    /// minute at most, and the data folder stays locked.
    /// </summary>
    public Task StopAsync() => LazyInitializer.EnsureInitialized(ref _stopping, () => Task.Run(StopOnceAsync));

    private async Task StopOnceAsync()
    {
        await StepAsideAsync();
        if (Replica.Services.Find<NodeHandover>() is { } handover && !Replica.Scope.WhenStopped.IsCompleted)
        {
            await Replica.Services.Get<FinalUpload>().ReleaseAsync(handover);
        }

        var shutdown = CoordinatedShutdown.Get(System).Run(CoordinatedShutdown.ClrExitReason.Instance);
        if (await Task.WhenAny(shutdown, Task.Delay(StopTimeout)) != shutdown)
        {
            System.Log.Warning("The orderly stop takes longer than {0} s; stopping at once.", StopTimeout.TotalSeconds);
        }

        var ended = Task.WhenAll(System.Terminate(), WhenTerminated);
        if (await Task.WhenAny(ended, Task.Delay(2 * StopTimeout)) != ended)
        {
            System.Log.Error("An actor does not end, and is left behind. Is a projection blocked?");
            return;
        }

        await ended;
    }
}

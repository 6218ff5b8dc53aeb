using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Hosting;
using ActorCluster.Journal;
using ActorCluster.Page;
using ActorCluster.ReadModels;
using ActorCluster.Replication;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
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
    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Reads the settings, makes the data directory and starts the actors. Returns before the node serves: see <see
    /// cref="WhenServing"/>.
    /// </summary>
    /// <param name="config">
    /// The deployment's HOCON: <c>actorcluster</c>, and <c>akka</c> where that is to be other than reference.conf has it.
    /// </param>
    /// <param name="name">Which of the members this is.</param>
    /// <param name="sagas">Saga definitions written in C#; the same at every node.</param>
    /// <exception cref="SettingsException">
    /// The settings are wrong, a saga's file is no definition, or the data directory cannot be written or is in use.
    /// </exception>
    /// <exception cref="RemoteTransportException">Remoting cannot listen at its address.</exception>
    /// <exception cref="ArgumentException">Two saga definitions have one name, or one has no steps.</exception>
    public static ClusterNode Start(Config config, NodeId name, params IEnumerable<SagaDefinition> sagas) =>
        Start(config, name, null, sagas);

    /// <summary>Starts a node as the other overload does, which may be one that was added to a cluster.</summary>
    /// <param name="config">As there.</param>
    /// <param name="name">As there.</param>
    /// <param name="lookup">
    /// Asks the members of a cluster that is there, where this node's journal is still empty: those that <c>actorcluster.join</c> names,
    /// or that answer its greeting. Also asks whether this node was removed, if the others no longer talk to it.
    /// Null: it asks at their client addresses.
    /// </param>
    /// <param name="sagas">As there.</param>
    /// <exception cref="SettingsException">As there.</exception>
    public static ClusterNode Start(Config config, NodeId name, MemberLookup? lookup, params IEnumerable<SagaDefinition> sagas) =>
        Start(config, name, lookup, sagas, [], []);

    /// <summary>Starts a node as the other overloads do.</summary>
    /// <param name="config">As there.</param>
    /// <param name="name">As there.</param>
    /// <param name="lookup">As there.</param>
    /// <param name="sagas">As there.</param>
    /// <param name="projections">Read models that are classes of the application's.</param>
    /// <param name="setups">What else its actor system is to know.</param>
    internal static ClusterNode Start(
        Config config,
        NodeId name,
        MemberLookup? lookup,
        IEnumerable<SagaDefinition> sagas,
        IEnumerable<ProjectionClass> projections,
        IReadOnlyList<Setup> setups)
    {
        var settings = NodeSettings.Read(config, name);
        var features = new NodeFeatures(settings, sagas, projections);
        var claim = DataDirectory.Claim(settings);

        // What begins here runs as long as the node, and must not wait for the caller's UI thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            DataDirectory.MakeJournal(settings);
            if (settings.Journal.Provider.StartsWith(JournalSettings.PostgreSql, StringComparison.Ordinal))
            {
                settings = settings with { Journal = PostgresTables.Prepare(settings.Journal) };
            }

            var system = AkkaConfiguration.Create(settings, config, setups);
            settings = settings with { RemotingProtocol = ((ExtendedActorSystem)system).Provider.DefaultAddress.Protocol };

            lookup ??= new ClusterLookup(system.Log).MembersAsync;

            // Before the node, which may end the system as soon as it has read its data.
            ClusterNode? node = null;
            features.StartShared(system, () => node?.Members ?? Configuration.None, () => node?.View.MemberId ?? 0);
            system.ActorOf(ReportActor.Props(() => node), ReportActor.Name);
            node = new ClusterNode(
                settings,
                features,
                system,
                PeerAccess.ByRemoting(system),
                Random.Shared,
                new DiskFolder(DataDirectory.SnapshotsFolder(settings)),
                lookup,
                claim,
                InFlightRequests.WakeAfterQueuedWork);
            _ = node.Checkup.RunAsync(system.WhenTerminated);
            _ = node.WarmUpAsync();
            _ = node.PublishMetricsAsync();
            _ = node.AskForConsentAsync();
            return node;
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
    /// Hands leadership over where this node has it, leaves the cluster's gossip and stops all actors; what waits is told that its
    /// outcome is unknown. Takes a few seconds. If an actor is blocked, for example in a projection, it returns after half a minute at
    /// most, and the folder stays claimed.
    /// </summary>
    public Task StopAsync() => LazyInitializer.EnsureInitialized(ref _stopping, () => Task.Run(StopOnceAsync));

    private async Task StopOnceAsync()
    {
        await StepAsideAsync();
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

    /// <summary>Not on the system's termination: Akka.NET does not wait for what was registered there.</summary>
    private async Task ReleaseAsync(IDisposable claim, AppliedMark mark)
    {
        using (claim)
        {
            await mark.RunAsync(System.WhenTerminated);
        }
    }

    /// <summary>Once this node serves: at its start it has better things to do.</summary>
    private async Task WarmUpAsync()
    {
        await Task.WhenAny(WhenServing, WhenTerminated);
        if (!WhenServing.IsCompletedSuccessfully)
        {
            return;
        }

        try
        {
            JitWarmup.Play(Settings.Raft.Options);
        }
        catch (InvariantViolation broken)
        {
            _fault.Report("the rules contradict themselves, in a rehearsal that touches no data", broken);
        }
    }

    /// <summary>Asks as soon as the cluster has a group. When another node dies and its consumers come here, it is too late.</summary>
    private async Task AskForConsentAsync()
    {
        var consent = Topics.Calls.RevisedReceives!;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync() && !System.WhenTerminated.IsCompleted)
        {
            if (_view.Counts?.Groups > 0 && await consent.IsGivenAsync(awaitsFirstAnswer: false, CancellationToken.None))
            {
                return;
            }
        }
    }

    /// <summary>Once this node serves, or does not for so long that somebody must hear of it.</summary>
    private async Task PublishMetricsAsync()
    {
        await Task.WhenAny(WhenServing, Task.Delay(LongestStart));
        Metrics.Publish();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            try
            {
                await _requests.ReadAsync(new ReadRequest(null, Consistency.Linearizable), CancellationToken.None);
                return;
            }
            catch (ReadUnavailableException) when (!System.WhenTerminated.IsCompleted && Failed is null)
            {
                // No majority yet: the other members may still be starting. The next read waits for one again.
            }
            catch (ReadUnavailableException) when (Failed is { } failure)
            {
                throw new ReadUnavailableException($"{Name} stopped before it served: {failure.What}");
            }
        }
    }
}

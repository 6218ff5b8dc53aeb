using System.Collections.Immutable;
using ActorCluster.AkkaPlugins;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

/// <summary>An application's actor system with plain HOCON, and the protocols of its plugins.</summary>
internal sealed class App(string hocon, string? store = null, ClusterNode? node = null) : TestKit(SetupOf(hocon, store, node), "app")
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public string Store => Sys.Settings.Config.GetString("akka.actorcluster.store");

    public IActorRef Journal => Persistence.Instance.Apply(Sys).JournalFor("");

    public IActorRef Snapshots => Persistence.Instance.Apply(Sys).SnapshotStoreFor("");

    public ActorClusterReadJournal Queries =>
        PersistenceQuery.Get(Sys).ReadJournalFor<ActorClusterReadJournal>(ActorClusterReadJournal.Identifier);

    public static AtomicWrite Atomic(string id, long first, params object[] events) => new(
        events.Select(IPersistentRepresentation (each, i) => new Persistent(each, first + i, id, writerGuid: "w")).ToImmutableList());

    public ActorClusterLease Lease(string owner, string name = "the lease") =>
        (ActorClusterLease)LeaseProvider.Get(Sys).GetLease(name, ActorClusterPlugins.Lease, owner);

    public IActorRef Diary(string id) => Sys.ActorOf(Props.Create(() => new Diary(id)));

    /// <returns>The reply for each event.</returns>
    public async Task<List<object>> WriteAsync(params AtomicWrite[] writes)
    {
        var probe = CreateTestProbe();
        Journal.Tell(new WriteMessages(writes, probe, 1));
        await probe.ExpectMsgAsync<object>(reply => reply is WriteMessagesSuccessful or WriteMessagesFailed);
        return await probe.ReceiveNAsync(writes.Sum(write => write.Size)).ToListAsync();
    }

    public async Task StoreAsync(string id, long first, params object[] events) => Xunit.Assert.All(
        await WriteAsync([.. events.Select((each, i) => Atomic(id, first + i, each))]),
        reply => Xunit.Assert.True(reply is WriteMessageSuccess, (reply as WriteMessageFailure)?.Cause.Message));

    public async Task<(List<IPersistentRepresentation> Events, long Highest)> ReplayAsync(
        string id, long from = 0, long to = long.MaxValue, long max = long.MaxValue)
    {
        var (probe, events) = (CreateTestProbe(), new List<IPersistentRepresentation>());
        Journal.Tell(new ReplayMessages(from, to, max, id, probe));
        while (await probe.ExpectMsgAsync<object>() is ReplayedMessage replayed)
        {
            events.Add(replayed.Persistent);
        }

        return probe.LastMessage is RecoverySuccess end
            ? (events, end.HighestSequenceNr)
            : throw ((ReplayMessagesFailure)probe.LastMessage).Cause;
    }

    /// <summary>Such as "1:a 2:b /2", which ends with the highest sequence number.</summary>
    public async Task<string> ShowAsync(string id, long from = 0, long to = long.MaxValue, long max = long.MaxValue)
    {
        var (events, highest) = await ReplayAsync(id, from, to, max);
        return $"{string.Concat(events.Select(each => $"{each.SequenceNr}:{each.Payload} "))}/{highest}";
    }

    public Task<DeleteMessagesSuccess> DeleteAsync(string id, long to) =>
        Journal.Ask<DeleteMessagesSuccess>(asker => new DeleteMessagesTo(id, to, asker), Patience, CancellationToken.None);

    public Task<object> SaveAsync(string id, long sequenceNr, object state, long ticks = 1000) =>
        Snapshots.Ask(new SaveSnapshot(new SnapshotMetadata(id, sequenceNr, new DateTime(ticks)), state), Patience);

    public async Task<SelectedSnapshot?> LoadAsync(string id, SnapshotSelectionCriteria? criteria = null, long to = long.MaxValue) =>
        (await Snapshots.Ask<LoadSnapshotResult>(new LoadSnapshot(id, criteria ?? new(long.MaxValue), to), Patience)).Snapshot;

    public Task<IImmutableList<T>> AllAsync<T>(Source<T, NotUsed> query) =>
        query.RunWith(Sink.Seq<T>(), Sys.Materializer()).WaitAsync(Patience);

    public TestSubscriber.Probe<T> Follow<T>(Source<T, NotUsed> query) => query.RunWith(this.SinkProbe<T>(), Sys.Materializer());

    private static ActorSystemSetup SetupOf(string hocon, string? store, ClusterNode? node)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.actorcluster.store = "{{store ?? Guid.NewGuid().ToString()}}"
            akka.persistence {
              publish-plugin-commands = on
              journal.plugin = akka.persistence.journal.actorcluster
              snapshot-store.plugin = akka.persistence.snapshot-store.actorcluster
              journal.actorcluster {
                event-adapters.words = "{{typeof(WordsAdapter).AssemblyQualifiedName}}"
                event-adapter-bindings { "{{typeof(Words).AssemblyQualifiedName}}" = words }
              }
            }
            akka.actor {
              serializers.letters = "{{typeof(LetterSerializer).AssemblyQualifiedName}}"
              serialization-bindings { "{{typeof(Letter).AssemblyQualifiedName}}" = letters }
            }
            akka.test { single-expect-default = 30s, filter-leeway = 30s }
            {{hocon}}
            """);
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config.WithFallback(ActorClusterPlugins.DefaultConfig)));
        return node is null ? setup : setup.And(new ActorClusterSetup(node));
    }
}

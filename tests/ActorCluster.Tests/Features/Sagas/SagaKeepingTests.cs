using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.Tests.Sagas.Simulation;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>How sagas outlast their actors, and where ended ones are kept and for how long.</summary>
public class SagaKeepingTests : FolderTestKit
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private FakeReplica _replica = null!;
    private int _calls;

    [Fact]
    public async Task A_saga_whose_actor_fails_is_taken_over_and_its_call_is_repeated()
    {
        var sagas = await StartAsync();
        Sys.ActorSelection("/user/sagas/*/o-1").Tell(Kill.Instance);
        await ExpectMsgAsync("o-1/0/action");
        await sagas.Interventions.SignalAsync("o-1", "go");
        Assert.Equal(SagaStatus.Completed, (await sagas.WhenEndedAsync("o-1").WaitAsync(SagaHost.Patience))!.Status);
    }

    [Fact]
    public async Task The_actor_of_a_term_is_replaced_when_it_fails()
    {
        await StartAsync();
        Sys.ActorSelection("/user/sagas/*").Tell(Kill.Instance);
        await ExpectMsgAsync("o-1/0/action");
    }

    [Fact]
    public async Task A_leader_that_is_elected_again_runs_its_sagas_in_the_new_term()
    {
        await StartAsync();
        Sys.EventStream.Publish(new LeadershipChanged(new NodeId("n1"), new Term(2), IsSelf: true));
        await ExpectMsgAsync("o-1/0/action");
    }

    [Fact]
    public async Task Only_ended_sagas_are_deleted_when_their_time_is_over()
    {
        var sagas = await StartAsync();
        var retention = new SagaRetention(_replica, TimeSpan.FromMilliseconds(1), TimeProvider.System);
        await sagas.StartAsync("o-2", "order", "{}");
        await sagas.Interventions.SignalAsync("o-2", "go");
        await Eventually.HoldsAsync("the ended saga is deleted", async () =>
        {
            await retention.RunAsync(CancellationToken.None);
            return await sagas.FindAsync("o-2", Consistency.Local) is null;
        });
        Assert.NotNull(await sagas.FindAsync("o-1", Consistency.Local));
    }

    [Fact]
    public async Task An_ended_saga_keeps_its_trace_through_a_snapshot()
    {
        var folder = new DiskFolder(Folder);
        var state = new ReplicatedState();
        var trace = TraceContext.Parse($"00-{1:x32}-{1:x16}-01", "");
        Apply(new StartSaga("s", "order", default, new byte[100_000], ["a"]) { Trace = trace });
        Apply(new AdvanceSaga("s", 0, 1, false, new StepOutcome.Succeeded("7"u8.ToArray())));
        var id = new SnapshotId(state.Applied);
        using var part = new SnapshotFiles(folder).Write(id);
        part.Append(SimulatedLog.Snapshot(state));
        var info = part.Complete(id, state.Configuration);
        SnapshotMessage[] requests = [new SnapshotMessage.Load(info), new SnapshotMessage.LoadNewest(null)];
        foreach (var request in requests)
        {
            ChildActorOf(SnapshotActor.Props(folder)).Tell(request, TestActor);
            var loaded = (await ExpectMsgAsync<SnapshotMessage.Loaded>()).State!;
            Assert.Equal(trace, Find(loaded).Trace);
            Assert.Equal(SimulatedLog.Snapshot(state), SimulatedLog.Snapshot(loaded));
        }

        Assert.Single(folder.Names());

        static SagaState Find(ReplicatedState state) => ((SagaQueryResult)state.Ask(new SagaQuery("s")).Result!).Saga;

        void Apply(Operation operation) => state.Apply(new EntryId(new Term(1), state.Applied.Index.Next), new Command(1, [operation]));
    }

    /// <summary>Starts a saga whose first call never ends.</summary>
    private async Task<SagaService> StartAsync()
    {
        var replica = _replica = new FakeReplica(Sys);
        var signals = new Signals();
        var registry = new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance));
        registry.Register(SagaDefinition.Named("order").Step("pay", PayAsync).WaitForSignal("go"));
        var settings = new SagaSettings([], 1, s_hour, s_hour, s_hour);
        var sagas = new SagaService(replica, registry, signals, TimeProvider.System);
        await sagas.StartAsync("o-1", "order", "{}");
        Sys.ActorOf(SagasActor.Props(replica, sagas, settings, signals, new()), SagasActor.Name)
            .Tell(new LeadershipChanged(replica.Name, new Term(1), IsSelf: true));
        await ExpectMsgAsync("o-1/0/action");
        return sagas;
    }

    private Task<string> PayAsync(SagaStepContext step, CancellationToken cancellationToken)
    {
        var isFirst = Interlocked.Increment(ref _calls) == 1;
        TestActor.Tell(step.IdempotencyKey);
        return isFirst ? new TaskCompletionSource<string>().Task : Task.FromResult("");
    }
}

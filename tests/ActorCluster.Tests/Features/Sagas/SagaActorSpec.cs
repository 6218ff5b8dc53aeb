using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>A saga's actor while the response to its commit is held back.</summary>
public sealed class SagaActorSpec : PatientTestKit
{
    [Fact]
    public async Task While_it_awaits_a_commit_it_is_busy_and_keeps_a_hint_for_later()
    {
        var replica = new FakeReplica(Sys);
        var held = new HeldReplica(replica);
        var signals = new Signals();
        var registry = new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance));
        var sagas = new SagaService(replica, registry, signals, TimeProvider.System);
        var settings = new SagaSettings([], 3, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));
        var parent = Sys.ActorOf(SagasActor.Props(held, sagas, settings, signals, new()), SagasActor.Name);
        await parent.Ask<ActorIdentity>(new Identify(null));
        Sys.EventStream.Publish(new LeadershipChanged(replica.Name, new Term(1), IsSelf: true));

        // The calls in flight keep the actor from resting, after which its parent would read the saga.
        var never = new TaskCompletionSource<string>().Task;
        registry.Register(SagaDefinition.Named("order").Parallel(steps => steps
            .Step("reserve", (_, _) => Task.FromResult("")).Step("pay", (_, _) => never).Step("ship", (_, _) => never)));
        await sagas.StartAsync("o-1", "order", "{}");

        // The commit has moved the saga. The probes follow that hint through the same mailboxes.
        await held.HasCommit.Task;
        var actor = Assert.Single((await parent.Ask<SagaProbe.All>(new SagaProbe())).Actors);
        Assert.True((await actor.Ask<SagaProbe.One>(new SagaProbe())).IsBusy);

        var readsBefore = held.Reads;
        held.MayRespond.SetResult();
        await Eventually.HoldsAsync("it is idle", async () => !(await actor.Ask<SagaProbe.One>(new SagaProbe())).IsBusy);
        Assert.NotEqual(readsBefore, held.Reads);
    }

    private sealed class HeldReplica(FakeReplica replica) : IReplica
    {
        private int _reads;

        public TaskCompletionSource HasCommit { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayRespond { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>How often the saga was read.</summary>
        public int Reads => Volatile.Read(ref _reads);

        public NodeId Name => replica.Name;

        public async Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            var answer = await replica.ExecuteAsync(command, cancellationToken);
            HasCommit.TrySetResult();
            await MayRespond.Task;
            return answer;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken)
        {
            if (query is SagaQuery && level.Consistency == Consistency.Local)
            {
                Interlocked.Increment(ref _reads);
            }

            return replica.ReadAsync(query, level, cancellationToken);
        }
    }
}

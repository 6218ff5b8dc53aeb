using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using Xunit;

namespace ActorCluster.Tests.Sagas.Calls;

/// <summary>A former leader, which the node cannot hear, still runs the action of step 'pay'.</summary>
[Collection(nameof(SagaHost))]
public sealed class OvertakenActionTests(SagaHost host)
{
    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly List<string> _undone = [];
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_compensated_saga_repeats_that_compensation_alone(int version)
    {
        var saga = await host.Node.RunAsync(Order(pausesAt: "").WithVersion(version));

        await ReturnAtFormerLeaderAsync(saga, () => { });

        await AssertUndoneAsync("pay", "hold", "pay");
    }

    [Theory]
    [InlineData("pay")]
    [InlineData("hold")]
    public async Task A_saga_that_is_being_undone_repeats_the_compensation_at_its_end(string pausesAt)
    {
        await host.Node.BeginAsync(Order(pausesAt));
        await _reached.Task.WaitAsync(SagaHost.Patience);
        var saga = await host.Node.UntilAsync(_name, _ => true);

        await ReturnAtFormerLeaderAsync(saga, () => _ = pausesAt == "pay" && _released.TrySetResult());
        _released.TrySetResult();

        await AssertUndoneAsync("pay", "hold", "pay");
    }

    private async Task AssertUndoneAsync(params string[] steps)
    {
        var saga = await host.Node.EndAsync(_name);
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(steps, _undone);
        Assert.Single(saga.History, entry => entry is { Step: 1, Outcome: "overtaken" });
    }

    private Task<string> ReturnAtFormerLeaderAsync(SagaState saga, Action afterRead)
    {
        var (own, time) = (new RunningActions(), TimeProvider.System);
        var late = new LateActions(own, () => Task.FromResult<MemberActions[]>([]), term: 1, time);
        late.EndTerm(new OvertakenActions(new HealingLink(host.Node.Replica.Log, afterRead), own, null, time, default));
        return late.SettledAsync(saga with { Step = 1 }, Task.FromResult("")).WaitAsync(SagaHost.Patience);
    }

    private SagaDefinition Order(string pausesAt)
    {
        return SagaDefinition.Named(_name)
            .Step("hold", (_, _) => Task.FromResult(""), UndoAsync)
            .Step("pay", (_, _) => Task.FromResult(""), UndoAsync)
            .Step("ship", (_, _) => throw new SagaStepFailedException("no"));

        async Task<string> UndoAsync(SagaStepContext step, CancellationToken token)
        {
            _undone.Add(step.Step);
            if (step.Step == pausesAt && _reached.TrySetResult())
            {
                await _released.Task;
            }

            return "";
        }
    }

    private sealed class HealingLink(IReplica node, Action afterRead) : IReplica
    {
        private int _reads;

        public Core.NodeId Name => new("former");

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            node.ExecuteAsync(command, cancellationToken);

        public async Task<ReadAnswer> ReadAsync(Core.Query query, ReadDemand level, CancellationToken cancellationToken)
        {
            var answer = _reads++ > 0 ? await node.ReadAsync(query, level, cancellationToken) : throw new ReadUnavailableException("cut");
            afterRead();
            return answer;
        }
    }
}

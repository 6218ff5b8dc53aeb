using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;
using Akka.Actor;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// Memory and a connection for the next call of one saga's actor. The wait comes before the call is decided, so it uses no attempt, and a
/// saga that is canceled meanwhile makes no call that a later leader would have to wait for.
/// </summary>
/// <param name="leader">Has the budgets of all calls of this node.</param>
/// <param name="self">Is sent the room that it has waited for.</param>
/// <param name="stopping">Frees all room, also such that is on its way to the actor.</param>
internal sealed class CallRoom(SagaLeader leader, IActorRef self, CancellationToken stopping)
{
    /// <summary>Input and outputs as texts in UTF-16, and a request's body made of them, as a text and as bytes.</summary>
    private const int Copies = 5;

    /// <summary>Less than the saga's actor takes.</summary>
    private const int SmallBytes = 4 << 10;

    private Granted? _next;

    public bool IsAwaited { get; private set; }

    /// <summary>False if the call must wait.</summary>
    public bool TryReserve(SagaState saga, bool isHttp)
    {
        var bytes = Copies * (saga.Input.Length + saga.Outputs.Sum(output => (long)output.Length));
        var memory = bytes > SmallBytes ? leader.Service.Memory : null;
        var connections = isHttp ? leader.Service.Connections : null;
        if (_next is not null || (memory is null && connections is null))
        {
            return true;
        }

        if (!IsAwaited)
        {
            var claiming = ClaimAsync(memory, bytes, connections);
            (_next, IsAwaited) = claiming.IsCompletedSuccessfully ? (claiming.Result, false) : (null, true);
            if (IsAwaited)
            {
                claiming.PipeTo(self, useConfigureAwait: true, failure: _ => SagaActor.Hint.Due);
            }
        }

        return !IsAwaited;
    }

    public void Take(Granted granted) => (_next, IsAwaited) = (granted, false);

    /// <summary>Hands over what is reserved; null for nothing.</summary>
    public IDisposable? Use()
    {
        (var used, _next) = (_next, null);
        return used;
    }

    /// <summary>Memory comes first, so that large calls that wait for it keep no connection from small ones.</summary>
    private async Task<Granted> ClaimAsync(MemoryBudget? memory, long bytes, MemoryBudget? connections) =>
        new(await ClaimAsync(memory, bytes), await ClaimAsync(connections, 1));

    private async ValueTask<IDisposable?> ClaimAsync(MemoryBudget? budget, long amount) => budget is null
        ? null
        : new Cleanup((budget.TryTake(amount, abort: null) ?? await budget.TakeAsync(amount, abort: null, stopping)).Dispose, stopping);

    internal sealed class Granted(IDisposable? memory, IDisposable? connection) : IDisposable, INoSerializationVerificationNeeded
    {
        public void Dispose()
        {
            memory?.Dispose();
            connection?.Dispose();
        }
    }
}

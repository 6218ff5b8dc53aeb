using ActorCluster.Core.Sagas;
using Akka.Actor;

namespace ActorCluster.Sagas;

/// <summary>
/// Memory for the next call of one saga's actor. The wait comes before the call is decided, so a saga that is canceled meanwhile makes
/// no call that a later leader would have to wait for.
/// </summary>
/// <param name="budget">Of all calls of this node; null: no limit.</param>
/// <param name="self">Is sent the claim that it has waited for.</param>
/// <param name="stopping">Frees all claims, also one that is on its way to the actor.</param>
internal sealed class CallMemory(MemoryBudget? budget, IActorRef self, CancellationToken stopping)
{
    /// <summary>Input and outputs as texts in UTF-16, and a request's body made of them, as a text and as bytes.</summary>
    private const int Copies = 5;

    /// <summary>Less than the saga's actor takes.</summary>
    private const int SmallBytes = 4 << 10;

    private Granted? _next;

    public bool IsAwaited { get; private set; }

    /// <summary>False if the call must wait.</summary>
    public bool TryReserve(SagaState saga)
    {
        var bytes = Copies * (saga.Input.Length + saga.Outputs.Sum(output => (long)output.Length));
        if (budget is null || bytes <= SmallBytes || _next is not null)
        {
            return true;
        }

        if (!IsAwaited && budget.TryTake(bytes, abort: null) is { } claim)
        {
            _next = new Granted(claim, stopping);
        }
        else if (!IsAwaited)
        {
            IsAwaited = true;
            budget.TakeAsync(bytes, abort: null, stopping).PipeTo(
                self, useConfigureAwait: true, success: taken => new Granted(taken, stopping), failure: _ => SagaActor.Hint.Due);
        }

        return _next is not null;
    }

    public void Take(Granted granted) => (_next, IsAwaited) = (granted, false);

    /// <summary>Hands over what is reserved; null for nothing.</summary>
    public IDisposable? Use()
    {
        (var used, _next) = (_next, null);
        return used;
    }

    internal sealed class Granted(MemoryBudget.Claim claim, CancellationToken stopping) : IDisposable, INoSerializationVerificationNeeded
    {
        private readonly CancellationTokenRegistration _atStop = stopping.Register(claim.Dispose);

        public void Dispose()
        {
            _atStop.Unregister();
            claim.Dispose();
        }
    }
}

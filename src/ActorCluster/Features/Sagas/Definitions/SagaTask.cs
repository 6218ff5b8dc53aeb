using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas.Definitions;

/// <summary>What the runner of a saga is to do next.</summary>
internal abstract record SagaTask
{
    /// <summary>Make a call, report its end, and ask for the next task meanwhile.</summary>
    public sealed record Call(OpenStep Step, SagaAttempt Attempt) : SagaTask;

    /// <summary>Commit a move of the saga or of its child, and report the answer before asking for the next task.</summary>
    public sealed record Commit(SagaState Saga, AdvanceSaga Move, string? Topic) : SagaTask
    {
        /// <summary>What happens in the same entry: a transaction, events, the start of a child.</summary>
        public IReadOnlyList<Operation> Effects { get; init; } = [];

        public EndEvent? End() => EndEvent.Of(Saga, Move, Topic);
    }

    /// <summary>Make sure by a linearizable read that this node still leads, and report it to <see cref="SagaRun.LedAt"/>.</summary>
    public sealed record Confirm : SagaTask;

    /// <summary>Search for a step's event from before the start of this child, and report it to <see cref="SagaRun.Found"/>.</summary>
    public sealed record LookBack(int Step) : SagaTask;

    /// <summary>Nothing before this time, unless a call ends or the saga is moved.</summary>
    public sealed record Wait(long UntilUnixMs = long.MaxValue) : SagaTask;
}

using ActorCluster.Workflows.Values;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Fails an entity's operation if its state would not come back equal. The converter cannot tell a state from a result.</summary>
internal sealed class CheckedEntity(ITaskEntity code, WorkerValues values) : ITaskEntity
{
    public ValueTask<object?> RunAsync(TaskEntityOperation operation) => code.RunAsync(new Operation(operation, values));

    private sealed class Operation(TaskEntityOperation inner, WorkerValues values) : TaskEntityOperation
    {
        public override string Name => inner.Name;

        public override TaskEntityContext Context => inner.Context;

        public override TaskEntityState State { get; } = new CheckedState(inner.State, values);

        public override bool HasInput => inner.HasInput;

        public override object? GetInput(Type inputType) => inner.GetInput(inputType);
    }

    private sealed class CheckedState(TaskEntityState inner, WorkerValues values) : TaskEntityState
    {
        public override bool HasState => inner.HasState;

        public override object? GetState(Type type) => inner.GetState(type);

        public override void SetState(object? state)
        {
            values.CheckState(item: null, state);
            inner.SetState(state);
        }
    }
}

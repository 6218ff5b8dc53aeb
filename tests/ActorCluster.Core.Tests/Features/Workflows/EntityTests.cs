using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class EntityTests
{
    private const string X = "@account@x";
    private const string Y = "@account@y";

    private static readonly WorkflowEvent Done = new(Kind.EntityCompleted);

    private readonly WorkflowRig _rig = new();

    public EntityTests()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Start("b");
    }

    [Fact]
    public void A_locked_entity_runs_only_the_operations_of_the_holder()
    {
        _rig.Turn("a", Lock(0, X));
        _rig.Do(new SignalEntity(X, "waiting", null));
        Assert.Equal("LockGranted", _rig.Turn("a", Call(1, X)));
        Assert.Equal("EntityCalled 1", _rig.Turn(X, Done, State("1")));
        Assert.Equal(new(X, _rig.NowUnixMs, 1, "a", true, "1"), Assert.Single(_rig.Ask<EntityPage>(new EntityQuery(X, true)).Entities));

        Assert.Equal("EntityCompleted", _rig.Turn("a", new WorkflowEvent(Kind.LockReleased) { TaskId = 2, Target = X }));
        Assert.Equal(("waiting", "1"), (_rig.TurnOf(X).New[0].Name, _rig.TurnOf(X).EntityState));
    }

    [Fact]
    public void Locks_in_opposite_orders_do_not_deadlock_and_end_with_their_holder()
    {
        _rig.Do(new SignalEntity(X, "busy", null));
        _rig.Do(new SignalEntity(Y, "busy", null));
        _rig.Turn("a", Lock(0, X, Y));
        _rig.Turn("b", Lock(0, Y, X));
        _rig.Turn(X, Done);
        _rig.Turn(Y, Done);
        Assert.Equal("a", Assert.Single(_rig.Held()).Id);

        Assert.Equal("LockGranted", _rig.Turn("a", End(WorkflowStatus.Failed)));
        Assert.Equal("LockGranted", _rig.Turn("b", End()));
        Assert.Empty(_rig.Ask<EntityPage>(new EntitiesQuery(10) { WithStateless = true }).Entities);
        Assert.Contains("critical section", _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Message);
    }

    [Fact]
    public void A_scheduled_signal_waits_and_an_entity_can_start_a_workflow()
    {
        _rig.Do(new SignalEntity(X, "later", null) { DueUnixMs = _rig.NowUnixMs + 10 });
        Assert.DoesNotContain(_rig.Held(), item => item.Id == X);

        _rig.Pass(10);
        _rig.Turn(X, Done, Child(0, "c"));
        Assert.Equal("Started", _rig.Turn("c"));
    }

    [Fact]
    public void A_refused_batch_fails_only_the_call_that_causes_it_and_sets_a_signal_aside()
    {
        _rig.Turn("a", Call(0, X), Call(1, X), Call(2, X) with { Kind = Kind.EntitySignaled });
        Refuse();
        Assert.Equal("EntityCalled 0", _rig.Turn(X, Done, State("1")));
        Refuse();
        Refuse();

        Assert.Equal(("EntityCompleted", "EntityFailed"), (_rig.Turn("a"), _rig.Turn("a")));
        Assert.Equal("too large", Assert.Single(_rig.Parked()).Reason);
        _rig.Turn("b", Call(0, X));
        Refuse();
        Assert.Equal("EntityFailed", _rig.Turn("b"));

        _rig.Do(new RetryParkedWork(X));
        _rig.Pass(0);
        Assert.Equal("EntitySignaled 2", Text(_rig.TurnOf(X).New));
        Refuse();
        _rig.Do(new RetryParkedWork(X) { Skips = true });
        Assert.Empty(_rig.Parked());
        Assert.True(_rig.Ask<EntityPage>(new EntityQuery(X, true)).Entities is [{ Backlog: 0, State: "1" }]);

        void Refuse() => _rig.Do(new CompleteWork(_rig.TurnOf(X).Token, WorkKind.Entity, []) { Refusal = new("Limit", "too large") });
    }

    private static WorkflowEvent Lock(int task, params string[] entities) => new(Kind.LockRequested) { TaskId = task, LockSet = entities };

    private static WorkflowEvent Call(int task, string entity) => new(Kind.EntityCalled) { TaskId = task, Target = entity, Name = "add" };

    private static WorkflowEvent State(string state) => new(Kind.EntityState) { Data = state };
}

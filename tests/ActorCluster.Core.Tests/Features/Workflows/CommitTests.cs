using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class CommitTests
{
    private readonly WorkflowRig _rig = new();

    public CommitTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    internal static WorkflowEvent Commit(int task, byte key, params KeyCompare[] conditions) => Activity(task, WorkflowNames.Commit) with
    {
        Commit = new Format11Commit(
            conditions, [new Put(new[] { key }, "v"u8.ToArray())], [], [new Publish("t", [new NewEvent("paid", "", "1"u8.ToArray())])]),
    };

    [Fact]
    public void A_commit_applies_in_the_entry_of_its_turn_and_only_once()
    {
        var response = new CompleteWork(_rig.TurnOf("a").Token, WorkKind.Turn, [Commit(0, 1), Commit(1, 2)]);

        Assert.Equal([new TopicInfo("t", new(2))], _rig.Apply(response).Changes.Topics);
        Assert.NotNull(_rig.Apply(response).Rejection);
        Assert.Equal((2, 2), (_rig.State.Revision.Value, _rig.State.Counts.LastOffsetOf("t").Value));
        Assert.Equal("""{"revision":2,"batches":[{"topic":"t","firstOffset":2,"lastOffset":2}]}""", _rig.TurnOf("a").New[^1].Data);
    }

    [Fact]
    public void A_refused_commit_changes_nothing_and_fails_only_its_own_task()
    {
        var exists = new KeyCompare(KeyRange.Single(new byte[] { 9 }), CompareTarget.Version, CompareResult.Greater);
        var denied = Activity(3, WorkflowNames.Commit) with { Failure = new("permission_denied", "no") };
        _rig.Turn("a", Commit(0, 1, exists), Commit(1, 1), Commit(2, 1), denied);

        Assert.Equal(["conflict", null, "conflict", "permission_denied"], _rig.TurnOf("a").New.Skip(1).Select(each => each.Failure?.Type));
        Assert.Equal(1, _rig.State.Counts.LastOffsetOf("t").Value);
    }
}

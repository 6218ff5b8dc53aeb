using ActorCluster.Shared;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Shared;

public sealed class ReadBeforeWriteTests : PatientTestKit
{
    [Fact]
    public async Task A_removal_has_not_reached_its_level_if_its_read_has_not()
    {
        var shared = new SharedData(new(MaxBytes: 1 << 20), LocalCluster.Patience, Sys, TestActor, growthProblem: () => null);
        var removal = shared.Set("s").RemoveAsync("x", SharedLevel.Majority);

        Answer(N1);
        Answer(N1, N2);

        Assert.False((await removal).IsReached);
    }

    [Fact]
    public void A_change_keeps_what_it_was_given_when_the_caller_clears_it()
    {
        var shared = new SharedData(new(MaxBytes: 1 << 20), LocalCluster.Patience, Sys, TestActor, growthProblem: () => null);
        List<string> members = ["x"];
        Dictionary<string, string> entries = new() { ["x"] = "1" };

        _ = shared.Set("s").ChangeAsync(members, [], SharedLevel.One);
        _ = shared.Map("m").ChangeAsync(entries, [], SharedLevel.One);
        members.Clear();
        entries.Clear();

        Assert.All(ReceiveN(2).Cast<SharedRequest>(), request => Assert.Single(SharedSet.Entries(request.Change!(null, default)).Values));
    }

    private void Answer(params Core.NodeId[] nodes)
    {
        var request = ExpectMsg<SharedRequest>();
        request.Members = 3;
        request.Nodes.UnionWith(nodes);
        request.SetResult(true);
    }
}

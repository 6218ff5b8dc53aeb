using ActorCluster.Admission;
using ActorCluster.Core.Formats;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

public sealed class FormatSurveyTests
{
    [Fact]
    public async Task A_node_stops_and_names_a_running_member_whose_release_is_too_old()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var replica = cluster.Nodes[0].Replica;
        Dictionary<string, Abilities> running = new() { ["n2"] = new(LogFormat.Minimum, 0) };
        var gate = new FormatGate(
            new FakePeers((member, _) => running.GetValueOrDefault(member), "n2", "n3"),
            () => 0,
            () => Task.CompletedTask,
            _ => throw new InvalidOperationException("an agreement was recorded"));
        var survey = new FormatSurvey(gate, replica.View, replica.Fault);

        await survey.RunAsync(default);
        Assert.Null(replica.Fault.Failure);

        running["n3"] = new(LogFormat.Minimum - 1, 0);
        await survey.RunAsync(default);
        Assert.Equal(NodeFailureKind.NotAdmitted, replica.Fault.Failure!.Kind);
        Assert.Contains("runs at n3: upgrade every node", replica.Fault.Failure.What);
    }
}

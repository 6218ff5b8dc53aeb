using ActorCluster.Admission;
using ActorCluster.Core.Formats;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

public sealed class FormatSurveyTests
{
    [Theory]
    [InlineData(LogFormat.Minimum - 1, false)]
    [InlineData(LogFormat.Minimum, true)]
    public async Task A_node_stops_and_names_a_running_member_that_keeps_the_data_below_the_minimum(int release, bool holds)
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var leader = await cluster.LeaderAsync();
        var replica = cluster.Nodes.First(node => node != leader).Replica;
        Dictionary<string, Abilities> running = new() { ["n2"] = new(LogFormat.Minimum, 0) };
        var gate = new FormatGate(
            new FakePeers((member, _) => running.GetValueOrDefault(member), "n2", "n3"),
            () => 0,
            () => Task.CompletedTask,
            _ => throw new InvalidOperationException("an agreement was recorded"));
        var survey = new FormatSurvey(gate, replica.View, replica.Fault);

        await survey.RunAsync(default);
        Assert.Null(replica.Fault.Failure);

        running["n3"] = new(release, 0) { HoldsFormat = holds };
        await survey.RunAsync(default);
        Assert.Equal(NodeFailureKind.NotAdmitted, replica.Fault.Failure!.Kind);
        Assert.Contains("n3 runs a release before", replica.Fault.Failure.What);
    }
}

using ActorCluster.Core.Raft;
using ActorCluster.Health;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class NodeReadinessTests : PatientTestKit
{
    [Fact]
    public async Task A_node_that_serves_but_does_not_vote_yet_names_the_probe_for_a_load_balancer()
    {
        var bench = new ServiceBench(Sys);
        var members = new Configuration([new(new("voter"), 1)], null, [new(bench.Name, 2, IsToVote: true)]);
        new NodeView.RoleWriter(bench.View).Member = bench.View.Member with { Configuration = members };

        var problem = await new NodeReadiness(bench, bench.Group, spaces: null).ProblemAsync(CancellationToken.None);

        Assert.Contains("/readyz?exclude=replicas", problem);
    }
}

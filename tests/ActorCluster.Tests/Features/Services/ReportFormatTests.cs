using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Services;
using Xunit;
using WireJson = ActorCluster.Client.Values.Json;

namespace ActorCluster.Tests.Services;

/// <summary>A node takes the reports of a service of the previous release.</summary>
public sealed class ReportFormatTests : ServiceHosts
{
    [Fact]
    public async Task An_earlier_service_is_accepted_and_a_later_one_declares_its_least_number()
    {
        var earlier = new InstanceReport("running", "1", "0.12.0", [new("worker", "w")], 30_000) { Defaults = "0.11" };
        var request = new ApiRequest(HttpMethod.Put, $"{ServiceList.Path}/orders/instances/earlier", WireJson.Lenient(earlier));
        await Cluster.Calls.SendAsync(request, Repetition.Read, default);

        await StartAsync("orders", _ => { }, service => service.MinInstances = 3);

        var board = Node.Node.Replica.ServiceBoard;
        await Eventually.HoldsAsync("the node knows the number", () => board.All is [{ MinInstances: 3, Instances.Count: 2 }]);

        // Nodes of the previous release refuse a report without this field.
        Assert.All(board.All[0].Instances, instance => Assert.Equal("0.11", instance.Report.Defaults));
    }
}

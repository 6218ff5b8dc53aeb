using ActorCluster.Hosting;
using ActorCluster.Hosting.Spaces;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Workflows;

public sealed class TaskHubSelectionTests
{
    /// <summary>Another space would not know the reported activities, and would tell the worker to cancel them.</summary>
    [Theory]
    [InlineData("/TaskHubSidecarService/GetWorkItems", "shop")]
    [InlineData("/actorcluster.workflows.Workers/ReportWork", "shop")]
    [InlineData("GET /v1/workflows", null)]
    public void A_task_hub_selects_the_same_space_for_reports_as_for_work(string name, string? space)
    {
        var route = new RouteTable(FeatureList.All).All.Single(each => each.Name == name);
        var request = new DefaultHttpContext().Request;
        request.Headers["taskhub"] = "Shop";

        Assert.Equal(space, SpaceSelection.TaskHubOf(request, route.Scope));
    }
}

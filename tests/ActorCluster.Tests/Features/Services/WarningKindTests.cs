using ActorCluster.Admission;
using ActorCluster.Breakers;
using ActorCluster.Sagas;
using ActorCluster.Tests.Duties;
using Xunit;

namespace ActorCluster.Tests.Services;

/// <summary>A warning's kind decides about its alert, so one cause must have one kind.</summary>
public sealed class WarningKindTests
{
    [Fact]
    public async Task An_open_breaker_replaces_the_warning_of_the_step_that_it_holds()
    {
        await using var node = await RouteNode.StartAsync("""
            sagas.backoff { min = 1ms, max = 1ms }
            breakers.default { max-failures = 4, reset-after = 1h }
            """);
        var replica = node.ReplicaOf(null);
        replica.SagaService.Registry.Register(SagaDefinition.Named("order").Step("pay", async (_, stop) =>
            await replica.Breakers.CallAsync("bank", _ => Task.FromException<string>(new IOException("down")), stop)));

        await node.RequireAsync("POST /v1/sagas", "{id:'a',definition:'order'}");

        await Eventually.HoldsAsync("only the breaker warns", () =>
            replica.SagaService.Registry.Failing.At(0).Any(step => step.Failures >= 3)
            && KindsOf(node, "pay").Count == 0 && KindsOf(node, "bank") is ["breaker"]);
    }

    [Fact]
    public async Task A_space_near_its_quota_leaves_the_alert_to_that_quota()
    {
        await using var node = await RouteNode.StartAsync();
        await node.RequireAsync("/etcdserverpb.KV/Put", $"{{key:<ballast>,value:<{new string('x', 90_000)}>}}", RouteNode.Named);

        await node.RequireAsync($"PUT /v1/spaces/{{space={RouteNode.Named}}}/quota", "{quotaBytes:105000}");

        await Eventually.HoldsAsync("it has the quota's kind", () => KindsOf(node, "spaces have") is [SpaceQuota.WarningKind]);
    }

    private static List<string> KindsOf(RouteNode node, string text) =>
        [.. node.ReplicaOf(null).AllWarnings.All(withCauses: false).Where(each => each.Text.Contains(text)).Select(each => each.Kind)];
}

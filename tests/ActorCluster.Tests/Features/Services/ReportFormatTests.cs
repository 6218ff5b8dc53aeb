using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Services;
using ActorCluster.Tests.Client;
using Microsoft.Extensions.Hosting;
using Xunit;
using WireJson = ActorCluster.Client.Values.Json;

namespace ActorCluster.Tests.Services;

/// <summary>Services and nodes of releases 0.10 and 0.11 take each other's reports and responses.</summary>
public sealed class ReportFormatTests : ServiceHosts
{
    private static readonly JsonSerializerOptions Strict =
        new(JsonSerializerOptions.Web) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    [Fact]
    public void An_earlier_node_gets_only_the_fields_that_it_knows()
    {
        var report = new InstanceReport("running", "1", "0.11.0", "0.11", [new("worker", "w", "name", "taken", true)], MinInstances: 2);

        Assert.Equal(0, JsonElement.Parse("""{"tables":[],"expired":[]}""").Read<InstanceAccepted>().Format);
        Assert.Throws<JsonException>(() => Read(report));
        Assert.Equal("name", Assert.Single(Read(report.ForEarlierNodes()).Parts).Cause);

        static EarlierReport Read(InstanceReport sent) => JsonSerializer.Deserialize<EarlierReport>(WireJson.Lenient(sent).Span, Strict)!;
    }

    [Theory]
    [InlineData("""{"tables":[],"expired":[]}""", false)]
    [InlineData("""{"tables":[],"expired":[],"format":11}""", true)]
    public async Task A_service_sends_the_new_fields_only_after_a_node_has_named_their_format(string response, bool sendsThem)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, response));
        using var host = await new HostBuilder().ConfigureServices(services => services
            .AddActorClusterClient($"Endpoints={node.Address};FollowLeader=false")
            .AddActorClusterService("orders", ReleaseDefaults.V0_10, service => service.MinInstances = 3)).StartAsync();

        await Eventually.HoldsAsync("the node has three reports", () => Reports().Count >= 3);

        Assert.DoesNotContain("minInstances", Reports()[0]);
        Assert.Equal(sendsThem, Reports().Exists(report => report.Contains("minInstances")));

        List<string> Reports() => [.. node.Calls.Where(call => call.Contains("/instances/"))];
    }

    [Fact]
    public async Task An_earlier_service_is_accepted_and_a_later_one_declares_its_least_number()
    {
        var earlier = new EarlierReport("running", "1", "0.10.0", "0.10", [new("worker", "w", null, null)], 30_000);
        var request = new ApiRequest(HttpMethod.Put, $"{ServiceList.Path}/orders/instances/earlier", WireJson.Lenient(earlier));
        await Cluster.Calls.SendAsync(request, Repetition.Read, default);

        await StartAsync("orders", _ => { }, service => service.MinInstances = 3);

        var board = Node.Node.Replica.ServiceBoard;
        await Eventually.HoldsAsync("the node knows the number", () => board.All is [{ MinInstances: 3, Instances.Count: 2 }]);
    }

    private sealed record EarlierPart(string Kind, string Name, string? Cause, string? Problem);

    private sealed record EarlierReport(
        string Stage, string Build, string Release, string Defaults, EarlierPart[] Parts, long SilenceTimeoutMs);
}

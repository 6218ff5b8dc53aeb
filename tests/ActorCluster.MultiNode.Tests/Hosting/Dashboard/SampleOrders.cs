using static ActorCluster.MultiNode.Tests.Page.PageHost;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>Data for the search box to find.</summary>
internal static class SampleOrders
{
    /// <summary>Adds a key, a stream, a dead letter, a workflow and a saga, each with the ID "NAME-NUMBER" and with markup in it.</summary>
    public static async Task AddOrderAsync(this PageHost host, string name, string number)
    {
        var id = $"{name}-{number}";
        var group = $"/v1/topics/{name}/groups/billing";
        await host.Node.Keys.PutAsync(id, Markup);
        await host.AppendAsync(name, id);
        var generation = (await host.PostAsync($"{group}/receive", """{"member": "m"}"""))["generation"];
        await host.PostAsync(
            $"{group}/dead-letter", $$"""{"member": "m", "generation": {{generation}}, "offsets": [1], "reason": "{{Markup}}"}""");
        await host.PostAsync("/v1/workflows", $$"""{"name": "{{name}}", "id": "{{id}}", "input": "{{Markup}}"}""");
        await host.PostAsync("/v1/sagas", $$"""
            {"definition": {"name": "{{name}}", "steps": [{"name": "a", "signal": "go"}]}, "id": "{{id}}", "input": "{{Markup}}"}
            """);
    }

    public static Task AppendAsync(this PageHost host, string topic, string key) => host.PostAsync(
        $"/v1/topics/{topic}/events?envelope=true", $$"""{"expectedVersions": {"{{key}}": 0}, "key": "{{key}}", "data": "{{Markup}}"}""");
}

using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>The objects that <c>helm template</c> prints for the release "shop" in the namespace "sales".</summary>
internal sealed class RenderedChart(IReadOnlyList<JsonNode> objects)
{
    public JsonNode StatefulSet => Find("StatefulSet", "shop")["spec"]!;

    public JsonNode Pod => StatefulSet["template"]!["spec"]!;

    public JsonNode Container => Pod["containers"]![0]!;

    public static ProcessStartInfo Template(string release, params IEnumerable<string> values) =>
        Offline("helm", ["template", release, DeploymentFiles.Chart, "-n", "sales", .. values.SelectMany(each => new[] { "--set", each })]);

    public static async Task<RenderedChart> OfAsync(params IEnumerable<string> values)
    {
        var yaml = await Template("shop", values).OutputAsync();
        var json = await Offline("kubectl", ["patch", "--local", "-f", "-", "--type=merge", "-p", "{}", "-o", "json"]).OutputAsync(yaml);
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(json));
        var objects = await JsonSerializer.DeserializeAsyncEnumerable<JsonNode>(stream, topLevelValues: true).ToListAsync();
        return new RenderedChart([.. objects.OfType<JsonNode>()]);
    }

    public JsonNode Find(string kind, string name) =>
        objects.Single(each => $"{each["kind"]}" == kind && $"{each["metadata"]!["name"]}" == name);

    private static ProcessStartInfo Offline(string program, string[] arguments)
    {
        var start = ForeignProgram.Command(program, arguments);
        start.Environment["KUBECONFIG"] = "/dev/null";
        return start;
    }
}

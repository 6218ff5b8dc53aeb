using System.Text.Json.Nodes;
using ActorCluster.Telemetry;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Writes the references of what a running node serves.</summary>
internal static class NodeReference
{
    public static IEnumerable<string> Routes(JsonNode openApi)
    {
        var paths = openApi["paths"]!.AsObject().OrderBy(path => path.Key, StringComparer.Ordinal).ToList();
        var gateway = paths.FindAll(path => path.Key.StartsWith("/v3/", StringComparison.Ordinal));
        var sections =
            from path in paths.Except(gateway)
            from method in path.Value!.AsObject()
            group Describe($"{method.Key.ToUpperInvariant()} {path.Key}", method.Value!) by SectionOf(path.Key);
        foreach (var section in sections)
        {
            yield return $"## {section.Key}";
            yield return Manual.List(section);
        }

        yield return "## etcd gateway";
        yield return $"These take a `POST`, as in [etcd](etcd.md#json-gateway): {Manual.Code(gateway.Select(path => path.Key))}.";
    }

    public static IEnumerable<string> Metrics(IEnumerable<Metric> metrics) =>
        metrics.GroupBy(metric => metric.Kind).SelectMany(kind => new[] { $"## {kind.Key}s", Manual.List(kind.Select(Describe)) });

    private static string SectionOf(string path) =>
        path.Split('/') is [_, "v1", var resource, ..] ? $"/v1/{resource}" : "Health and status";

    private static string Describe(string route, JsonNode operation)
    {
        var query = (operation["parameters"]?.AsArray() ?? []).Where(parameter => (string?)parameter!["in"] == "query");
        return $"`{route}`: {operation["summary"]}.{Names("Query", query.Select(parameter => $"{parameter!["name"]}"))}";
    }

    private static string Describe(Metric metric) =>
        $"`{PrometheusText.NameOf(metric)}` (`{metric.Name}`): {metric.Description}{Names("Labels", metric.Labels)}";

    private static string Names(string title, IEnumerable<string> names) =>
        Manual.Code(names) is { Length: > 0 } list ? $" {title}: {list}." : "";
}

using System.Text.Json.Nodes;
using ActorCluster.Telemetry;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Writes the references of what a running node serves.</summary>
internal static class NodeReference
{
    public static IEnumerable<string> Routes(JsonNode openApi)
    {
        var sections =
            from path in openApi["paths"]!.AsObject().OrderBy(path => path.Key, StringComparer.Ordinal)
            from method in path.Value!.AsObject()
            group Row($"{method.Key.ToUpperInvariant()} {path.Key}", method.Value!) by SectionOf(path.Key);
        return sections.SelectMany(rows => new[] { $"## {rows.Key}", Manual.Table(["Route", "Purpose", "Query parameters"], rows) });
    }

    public static IEnumerable<string> Metrics(IEnumerable<Metric> metrics) =>
        [Manual.Table(["Prometheus and OpenTelemetry names", "Type", "Labels", "Meaning"], metrics.Select(Row))];

    private static string SectionOf(string path) => path.Split('/') switch
    {
        [_, "v3", ..] => "etcd gateway",
        [_, "v1", var resource, ..] => $"/v1/{resource}",
        _ => "Health and status",
    };

    private static string[] Row(string route, JsonNode operation)
    {
        var query = (operation["parameters"]?.AsArray() ?? []).Where(parameter => (string?)parameter!["in"] == "query");
        return [Manual.Code(route), $"{operation["summary"]}", Manual.Code(query.Select(parameter => $"{parameter!["name"]}"))];
    }

    private static string[] Row(Metric metric) =>
        [$"`{PrometheusText.NameOf(metric)}`<br>`{metric.Name}`", $"{metric.Kind}", Manual.Code(metric.Labels), metric.Description];
}

using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Telemetry;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

public sealed partial class DeploymentFilesTests
{
    [Fact]
    public void The_chart_has_the_version_of_the_program()
    {
        var (chart, version) = (File.ReadAllLines($"{DeploymentFiles.Chart}/Chart.yaml"), typeof(ClusterNode).Assembly.GetName().Version!);
        Assert.Contains($"version: {version.ToString(3)}", chart);
        Assert.Contains($"appVersion: {version.ToString(3)}", chart);
    }

    [FactNeeding("systemd-analyze")]
    public async Task Systemd_accepts_the_unit()
    {
        const string Start = "ExecStart=/usr/local/bin/actorcluster ";
        var unit = await File.ReadAllLinesAsync(DeploymentFiles.PathOf("systemd/actorcluster@.service"));
        var arguments = unit.Single(line => line.StartsWith(Start, StringComparison.Ordinal))[Start.Length..];
        Assert.Empty(CommandTree.Parse(arguments.Split(' ')).Errors);
        Assert.Contains($"RestartPreventExitStatus={ExitCodes.Refused} {ExitCodes.Removed} {ExitCodes.WrongData}", unit);

        var folder = Directory.CreateTempSubdirectory("actorcluster-unit-");
        try
        {
            // The check needs a program that exists.
            var (file, program) = ($"{folder}/actorcluster@n1.service", OwnProcess.Command().FileName);
            await File.WriteAllLinesAsync(file, unit.Select(line => line.Replace(Start, $"ExecStart=\"{program}\" ")));
            var result = await Tool.RunAsync(ForeignProgram.Command("systemd-analyze", "verify", file));
            Assert.True(result.ExitCode == 0 && !result.Error.Contains("actorcluster@"), $"{result}");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task The_Grafana_dashboard_uses_only_metrics_and_labels_that_a_node_has()
    {
        await using var served = await ServedNode.AloneAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var scraped = (await http.GetStringAsync($"http://{served.Http}/metrics")).Split('\n').Select(line => line.Split(' ')[0]);
        var labelsOf = scraped.Where(name => name.StartsWith("process_", StringComparison.Ordinal)).ToDictionary(name => name, _ => "");
        foreach (var metric in served.Node.Replica.Metrics.Definitions)
        {
            var (name, labels) = (PrometheusText.NameOf(metric), string.Join(' ', metric.Labels.Append("node")));
            labelsOf[metric.Kind == MetricKind.Histogram ? $"{name}_count" : name] = labels;
            if (metric.Kind == MetricKind.Histogram)
            {
                labelsOf[$"{name}_bucket"] = $"{labels} le";
            }
        }

        var dashboard = JsonNode.Parse(await File.ReadAllTextAsync(DeploymentFiles.PathOf("grafana/actorcluster.json")))!;
        var queries = dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]?.AsArray() ?? [])
            .Select(target => $"{target!["expr"]} {target["legendFormat"]}")
            .Append($"{dashboard["templating"]!["list"]![1]!["query"]}")
            .ToList();
        Assert.True(queries.Count > 1);
        Assert.All(queries, query =>
        {
            var labels = Assert.Contains(Assert.Single(MetricName().Matches(query)).Value, labelsOf);
            var used = LabelNames().Matches(query).SelectMany(match => match.Groups["names"].Value.Split(", "));
            Assert.Empty(used.Except([.. labels.Split(' '), "job", "instance"]));
        });
    }

    [GeneratedRegex(@"\b(actorcluster|process)_\w+")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"by \((?<names>[^)]+)\)|\{\{(?<names>\w+)\}\}|(?<names>\w+)(=~|!=|=)""")]
    private static partial Regex LabelNames();
}

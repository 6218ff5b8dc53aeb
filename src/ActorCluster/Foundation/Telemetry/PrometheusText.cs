using System.Globalization;
using System.Text;

namespace ActorCluster.Telemetry;

/// <summary>
/// Writes metrics in Prometheus' text format 0.0.4. Their names become what OpenTelemetry's own exporters make of them: underscores for
/// dots, then the unit, then <c>_total</c> for a counter.
/// </summary>
internal static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private const int PieceLength = 16 << 10;

    /// <summary>The text in pieces, so that many groups and many readers at once take little memory.</summary>
    /// <param name="metrics">The metrics, whose numbers are read as the pieces are.</param>
    /// <param name="node">The first tag of each number.</param>
    public static IEnumerable<string> Of(IReadOnlyList<Metric> metrics, Tag node)
    {
        var text = new StringBuilder();
        foreach (var metric in metrics)
        {
            var name = NameOf(metric);
            text.Append("# HELP ").Append(name).Append(' ').Append(Escape(metric.Description)).Append('\n');
            text.Append("# TYPE ").Append(name).Append(' ').Append(metric.Kind.ToString().ToLowerInvariant()).Append('\n');
            foreach (var (value, tags) in metric.Read())
            {
                Line(text, name, [node, .. tags], value);
                if (text.Length >= PieceLength)
                {
                    yield return text.ToString();
                    text.Clear();
                }
            }

            foreach (var (histogram, tags) in metric.Histograms)
            {
                Histogram(text, name, [node, .. tags], histogram);
            }
        }

        yield return text.ToString();
    }

    /// <summary>The usual metrics of a process. They have no labels, because <c>etcdctl check datascale</c> cannot read any.</summary>
    public static string OfProcess()
    {
        return Plain("process_resident_memory_bytes", "gauge", "Memory of the process.", Environment.WorkingSet)
            + Plain("process_cpu_seconds_total", "counter", "Processor time of the process.", Environment.CpuUsage.TotalTime.TotalSeconds);

        static string Plain(string name, string type, string help, double value) =>
            $"# HELP {name} {help}\n# TYPE {name} {type}\n{name} {Number(value)}\n";
    }

    public static string NameOf(Metric metric)
    {
        var unit = metric.Unit switch
        {
            "s" => "_seconds",
            "By" => "_bytes",
            _ => "",
        };
        return metric.Name.Replace('.', '_') + unit + (metric.Kind == MetricKind.Counter ? "_total" : "");
    }

    private static void Histogram(StringBuilder text, string name, Tag[] tags, DurationHistogram histogram)
    {
        // Read first: a duration that is recorded meanwhile would make the sum too large for the counts, and never the other way round.
        var counts = histogram.Counts();
        var below = 0L;
        for (var i = 0; i < counts.Length; i++)
        {
            below += counts[i];
            var bound = i < DurationHistogram.UpperBounds.Count ? Number(DurationHistogram.UpperBounds[i]) : "+Inf";
            Line(text, name + "_bucket", [.. tags, new Tag("le", bound)], below);
        }

        Line(text, name + "_sum", tags, histogram.Sum.TotalSeconds);
        Line(text, name + "_count", tags, below);
    }

    private static void Line(StringBuilder text, string name, Tag[] tags, double value)
    {
        text.Append(name).Append('{');
        for (var i = 0; i < tags.Length; i++)
        {
            text.Append(i == 0 ? "" : ",").Append(tags[i].Key).Append("=\"").Append(Escape(tags[i].Value).Replace("\"", "\\\"")).Append('"');
        }

        text.Append("} ").Append(Number(value)).Append('\n');
    }

    private static string Escape(string text) => text.Replace("\\", "\\\\").Replace("\n", "\\n");

    private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
}

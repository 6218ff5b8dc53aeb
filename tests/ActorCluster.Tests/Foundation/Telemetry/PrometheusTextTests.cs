using ActorCluster.Telemetry;
using Xunit;

namespace ActorCluster.Tests.Telemetry;

public sealed class PrometheusTextTests
{
    private static readonly Tag Node = new("node", "n1");

    [Fact]
    public void Names_have_the_unit_and_texts_are_escaped()
    {
        var size = new Metric("disk.size", MetricKind.Gauge, "By", "A \\ and\na second line, \"quoted\".")
        {
            Read = () => [new Sample(1.5, new Tag("path", "C:\\a \"b\"\nc")), new Sample(1e300)],
        };
        var starts = new Metric("starts", MetricKind.Counter, "{start}", "Starts.") { Read = () => [new Sample(123456789012)] };
        var text = string.Concat(PrometheusText.Of([size, starts], Node));

        Assert.Equal(
            """
            # HELP disk_size_bytes A \\ and\na second line, "quoted".
            # TYPE disk_size_bytes gauge
            disk_size_bytes{node="n1",path="C:\\a \"b\"\nc"} 1.5
            disk_size_bytes{node="n1"} 1E+300
            # HELP starts_total Starts.
            # TYPE starts_total counter
            starts_total{node="n1"} 123456789012

            """,
            text);
        Assert.Equal(["disk_size_bytes", "starts_total"], ParsedMetrics.Parse(text).Types.Keys);
    }

    [Fact]
    public void A_histogram_counts_in_each_bucket_what_is_not_above_its_bound()
    {
        var durations = new DurationHistogram();
        durations.Record(TimeSpan.FromMilliseconds(1));
        durations.Record(TimeSpan.FromMilliseconds(1.1));
        durations.Record(TimeSpan.FromSeconds(60));
        var took = new Metric("took", MetricKind.Histogram, "s", "How long.") { Histograms = [new Durations(durations, new Tag("way", "a"))] };
        var read = ParsedMetrics.Parse(string.Concat(PrometheusText.Of([took], Node)));

        Assert.Equal(0, read["""took_seconds_bucket{node="n1",way="a",le="0.0005"}"""]);
        Assert.Equal(1, read["""took_seconds_bucket{node="n1",way="a",le="0.001"}"""]);
        Assert.Equal(2, read["""took_seconds_bucket{node="n1",way="a",le="10"}"""]);
        Assert.Equal(3, read["""took_seconds_bucket{node="n1",way="a",le="+Inf"}"""]);
        Assert.Equal(3, read["""took_seconds_count{node="n1",way="a"}"""]);
        Assert.Equal(60.0021, read["""took_seconds_sum{node="n1",way="a"}"""]!.Value, 9);
    }

    [Fact]
    public void Many_numbers_are_read_only_as_their_text_is_taken()
    {
        var read = 0;
        var lags = new Metric("lag", MetricKind.Gauge, null, "Lags.")
        {
            Read = () => Enumerable.Range(0, 10_000).Select(group => new Sample(++read, new Tag("group", $"g{group}"))),
        };
        var pieces = PrometheusText.Of([lags], Node);

        Assert.EndsWith("\n", pieces.First());
        Assert.InRange(read, 1, 1000);
        Assert.Equal(10_002, string.Concat(pieces).Count(each => each == '\n'));
    }
}

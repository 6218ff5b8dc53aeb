using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Hocon;

/// <summary>Durations and sizes mean in ActorCluster's settings what HOCON's specification says.</summary>
public sealed class HoconUnitsTests
{
    [Theory]
    [InlineData("1500", 1500)]
    [InlineData("20ms", 20)]
    [InlineData("20 milliseconds", 20)]
    [InlineData("20 millis", 20)]
    [InlineData("2000000 ns", 2)]
    [InlineData("1500 micros", 1.5)]
    [InlineData("0.5s", 500)]
    [InlineData("5 seconds", 5000)]
    [InlineData("1 minute", 60_000)]
    [InlineData("2m", 120_000)]
    [InlineData("1.5 hours", 5_400_000)]
    [InlineData("1d", 86_400_000)]
    public void Duration_has_a_unit_or_counts_milliseconds(string text, double milliseconds) =>
        Assert.Equal(TimeSpan.FromTicks((long)(milliseconds * TimeSpan.TicksPerMillisecond)), HoconUnits.Duration(text));

    [Theory]
    [InlineData("512", 512)]
    [InlineData("512 bytes", 512)]
    [InlineData("1k", 1 << 10)]
    [InlineData("1M", 1 << 20)]
    [InlineData("1MB", 1_000_000)]
    [InlineData("1mb", 1_000_000)]
    [InlineData("1.5 MiB", 3 << 19)]
    [InlineData("64 kilobytes", 64_000)]
    [InlineData("3 Gi", 3L << 30)]
    [InlineData("2 terabytes", 2_000_000_000_000)]
    [InlineData("7e", 7L << 60)]
    public void Size_has_a_unit_or_counts_bytes(string text, long bytes) => Assert.Equal(bytes, HoconUnits.Bytes(text));

    [Theory]
    [InlineData("")]
    [InlineData("soon")]
    [InlineData("-1s")]
    [InlineData("5 parsecs")]
    [InlineData("5 S")]
    [InlineData("5 5 s")]
    [InlineData("99999999999999999999 d")]
    public void Other_texts_are_no_durations(string text) => Assert.Null(HoconUnits.Duration(text));

    [Theory]
    [InlineData("")]
    [InlineData("much")]
    [InlineData("-1")]
    [InlineData("1 YB")]
    [InlineData("8e")]
    public void Other_texts_are_no_sizes(string text) => Assert.Null(HoconUnits.Bytes(text));

    [Fact]
    public void Settings_take_them()
    {
        var settings = NodeSettings.Read(
            HoconFile.Parse("""
                actorcluster {
                  members.n1 { client = "127.0.0.1:2379", http = "127.0.0.1:8081", remoting = "127.0.0.1:4053" }
                  raft { tick = 30 milliseconds, max-append-bytes = 2M }
                  requests.timeout = 1500
                }
                """),
            new NodeId("n1"));
        Assert.Equal((TimeSpan.FromMilliseconds(30), 2 << 20), (settings.Raft.Tick, settings.Raft.MaxAppendBytes));
        Assert.Equal(TimeSpan.FromMilliseconds(1500), settings.Requests.Timeout);
    }
}

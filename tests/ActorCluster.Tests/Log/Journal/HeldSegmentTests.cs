using System.Text;
using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using Xunit;

namespace ActorCluster.Tests.Journal;

/// <summary>A backup tool on Windows has the journal's first segment open.</summary>
public sealed class HeldSegmentTests : IDisposable
{
    private const int SegmentBytes = 1000;

    private readonly SeededJournalFolder _folder = new("journal");
    private readonly SegmentLog _log;

    public HeldSegmentTests()
    {
        _log = new(_folder, SegmentBytes, new Random(1));
        _log.Open();
        Append(1, "secret");
        Append(2, new string('x', SegmentBytes));
        _folder.Held = Assert.Single(_folder.Names());
    }

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Writes_go_on_in_the_next_segment_and_survive_a_power_failure()
    {
        Append(3, "three");
        _folder.LosePower(new Random(1));

        Assert.True(_log.Open() is { Rows.Count: 3, Segments.Count: 2, Damage: null });
    }

    [Fact]
    public void The_segment_is_not_shared_because_a_restart_could_append_to_it()
    {
        Assert.Null(_log.Seal(_log.Find(1)!.Value.Segment));
        Append(3, "three");

        Assert.NotNull(_log.Seal(_log.Find(3)!.Value.Segment));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_purge_fails_until_the_file_is_closed_and_stops_no_write(long through)
    {
        Assert.Throws<IOException>(() => _log.Delete(through, leavesNoTrace: true));
        Append(3, "three");

        _folder.Held = null;
        _log.Delete(through, leavesNoTrace: true);

        Assert.All(_folder.Names(), name => Assert.Equal(-1, _folder.BytesOf(name).AsSpan().IndexOf("secret"u8)));
        Assert.Equal(3 - through, _log.Open().Rows.Count);
    }

    private void Append(long number, string message) =>
        _log.Append(number, [new PendingEvent(new EventRow(0, Encoding.UTF8.GetBytes(message), "m", 1, null, 0))], new([1], (ulong)number));
}

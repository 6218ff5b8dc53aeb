using System.Text;
using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using Xunit;

namespace ActorCluster.Tests.Journal;

/// <summary>A log has thirty events, ten in each file. The first 25 are hidden.</summary>
public sealed class HiddenEventsTests : IDisposable
{
    private readonly SeededJournalFolder _folder = new("/journal");
    private readonly SegmentLog _log;

    public HiddenEventsTests()
    {
        _log = new(_folder, segmentBytes: 1_000_000, new Random(1));
        _log.Open();
        for (var number = 1; number <= 30; number++)
        {
            var bytes = Encoding.UTF8.GetBytes($"<{number}>".PadRight(100_000));
            _log.Append(number, [new(new EventRow(number, bytes, "E", 1, null, 0))], JournalSummary.None);
        }

        _log.Hide(25);
    }

    public void Dispose() => _log.Dispose();

    [Fact]
    public void A_start_leaves_them_out_and_they_can_be_read_in_any_order()
    {
        Assert.Equal([26, 27, 28, 29, 30], _log.Open().Rows.Select(row => row.SequenceNr));

        Assert.Equal([19, 20, 21], Read(19, 21));
        Assert.Equal([9, 10, 11], Read(9, 11));
        Assert.Equal([15], Read(15, 15));
    }

    [Fact]
    public void A_damaged_file_of_them_is_no_damage_to_the_log_and_does_not_hold_up_a_purge()
    {
        _folder.MakeUnreadable(_folder.Names()[0], 750_000);

        Assert.Null(_log.Open().Damage);
        Assert.Equal([7, 9], Read(7, 9));
        _log.Delete(3, leavesNoTrace: true);
        Assert.False(HasTraceOf(3));
    }

    [Fact]
    public void A_purge_keeps_the_later_ones_wherever_it_is_interrupted()
    {
        for (var changes = 0; changes < 16; changes++)
        {
            using var fresh = new HiddenEventsTests();
            fresh._folder.ChangesUntilFailure = changes;
            Assert.True(Record.Exception(() => fresh._log.Delete(17, leavesNoTrace: true)) is null or IOException);
            fresh._folder.ChangesUntilFailure = null;
            fresh._log.Open();

            fresh._log.Delete(17, leavesNoTrace: true);

            Assert.False(fresh.HasTraceOf(17));
            Assert.Equal([18, 19, 20, 21], fresh.Read(1, 21));
        }
    }

    private List<long> Read(long first, long last) => _log.Read(first, last).ConvertAll(row => row.SequenceNr);

    private bool HasTraceOf(int number) =>
        _folder.Names().Any(name => _folder.BytesOf(name).AsSpan().IndexOf(Encoding.UTF8.GetBytes($"<{number}>")) >= 0);
}

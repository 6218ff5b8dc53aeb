using System.IO.Hashing;
using System.Text;
using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using Xunit;

namespace ActorCluster.Tests.Journal;

public sealed class SegmentLogTests
{
    private static readonly byte[] Promises = [1, 2, 3];

    private readonly SeededJournalFolder _folder = new("journal");

    [Fact]
    public void No_confirmed_event_is_lost_and_no_crash_is_taken_for_damage() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(30, 3000)), seed => Assert.Null(ProblemUnder(seed, skipsFlushes: false)));

    [Fact]
    public void A_missing_flush_is_found() => Assert.NotNull(ProblemUnder(seed: 1, skipsFlushes: true));

    [Fact]
    public void Each_flipped_bit_loses_only_its_record_and_each_truncation_is_noticed()
    {
        var log = Filled("one", "two", "three");
        var name = log.Seal(log.Find(1)!.Value.Segment)!.Name;
        var whole = _folder.BytesOf(name);
        for (var at = 0; at < whole.Length; at++)
        {
            _folder.Set(name, [.. whole[..at], (byte)(whole[at] ^ 4), .. whole[(at + 1)..]]);
            var scan = new JournalScan(_folder);
            Assert.True(scan is { Rows.Count: 2, Highest: 3, Damage: { Summary: not null, EndsEarly: false } }, $"{at}");

            _folder.Set(name, whole[..at]);
            var damage = new JournalScan(_folder).Damage!;
            Assert.Contains("has lost its end", damage.Problem);
            Assert.Equal(3u, damage.Summary!.Value.End);
        }
    }

    [Fact]
    public void A_damaged_or_missing_mark_alone_loses_nothing()
    {
        Filled("one", "two");
        var mark = _folder.BytesOf(JournalMark.Name);
        for (var at = 0; at < mark.Length; at++)
        {
            _folder.Set(JournalMark.Name, [.. mark[..at], (byte)(mark[at] ^ 1), .. mark[(at + 1)..]]);
            Assert.True(new JournalScan(_folder) is { Rows.Count: 2, Damage: null }, $"{at}");
        }

        _folder.Delete(JournalMark.Name);
        Assert.True(new JournalScan(_folder) is { Rows.Count: 2, Damage: null });
    }

    [Fact]
    public void Without_a_mark_a_bad_last_record_is_damage_because_it_may_have_been_acknowledged()
    {
        var log = Filled("one", "two", "three");
        var name = log.Seal(log.Find(1)!.Value.Segment)!.Name;
        var whole = _folder.BytesOf(name);
        _folder.Delete(JournalMark.Name);
        for (var at = (int)log.Find(2)!.Value.Position + "two".Length; at < whole.Length; at++)
        {
            _folder.Set(name, [.. whole[..at], (byte)(whole[at] ^ 4), .. whole[(at + 1)..]]);
            Assert.True(new JournalScan(_folder).Damage is { FirstLost: 3, Summary: null }, $"{at}");
        }
    }

    [Fact]
    public void A_torn_write_after_the_loss_of_the_mark_is_no_damage()
    {
        Filled("one", "two");
        _folder.Delete(JournalMark.Name);
        for (var changes = 0; changes < 5; changes++)
        {
            var folder = _folder.Copy();
            using var log = new SegmentLog(folder, 1 << 20, new Random(1));
            log.Open();
            folder.ChangesUntilFailure = changes;

            Assert.Throws<IOException>(() => Append(log, 3, new byte[5000]));

            Assert.Null(new JournalScan(folder).Damage);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0xAB)]
    public void Bytes_after_the_last_record_and_an_empty_next_file_lose_nothing(byte filler)
    {
        var log = Filled("one", "two");
        var name = log.Seal(log.Find(1)!.Value.Segment)!.Name;
        _folder.Set(name, [.. _folder.BytesOf(name), .. Enumerable.Repeat(filler, 100_000)]);
        _folder.Set(Segment.New(2, new Random(1), Segment.OpenSuffix).Name, [filler]);

        log.Open();
        Append(log, 3, [filler]);

        Assert.True(log.Open() is { Rows.Count: 3, Damage: null });
    }

    [Fact]
    public void Records_inside_an_event_are_not_taken_for_the_journals_own()
    {
        var log = Filled("one", "two", "three");
        var other = new SeededJournalFolder("other");
        var holder = new SegmentLog(other, 1 << 20, new Random(1));
        holder.Open();
        Append(holder, 1, _folder.BytesOf(log.Seal(log.Find(1)!.Value.Segment)!.Name));

        other.Set(other.Names()[0], [0, .. other.BytesOf(other.Names()[0])[1..]]);

        Assert.True(new JournalScan(other) is { Rows: [], Highest: 1, Damage: not null });
    }

    [Fact]
    public void A_large_write_is_stored_once_with_one_flush_in_a_file_that_can_be_shared()
    {
        var log = Filled("one");
        var (bytes, flushes) = (_folder.BytesWritten, _folder.Flushes);
        var large = new byte[100_000];
        new Random(1).NextBytes(large);

        Append(log, 2, large);

        Assert.InRange(_folder.BytesWritten - bytes, large.Length, large.Length + 100);
        Assert.Equal(flushes + 1, _folder.Flushes);
        log.Open();
        var place = log.Find(2)!.Value;
        var segment = log.Seal(place.Segment)!;
        Append(log, 3, large);
        Assert.Equal(large, _folder.BytesOf(segment.Name)[(int)place.Position..]);
        Assert.Equal(XxHash128.Hash(_folder.BytesOf(segment.Name)), segment.Hash);
    }

    [Fact]
    public void A_purge_leaves_no_byte_of_deleted_events()
    {
        var log = Filled("secret", "kept");

        log.Delete(1, leavesNoTrace: true);

        Assert.Equal(-1, _folder.BytesOf(Assert.Single(_folder.Names())).AsSpan().IndexOf("secret"u8));
        Assert.Equal("kept"u8.ToArray(), Assert.Single(log.Open().Rows).Message);
    }

    [Fact]
    public void An_unreadable_page_loses_only_its_records()
    {
        var log = Filled([.. Enumerable.Repeat(new string('x', 5000), 6)]);
        var segment = log.Seal(log.Find(1)!.Value.Segment)!;
        for (var at = 0; at < segment.Length; at += BadPageStream.PageBytes)
        {
            _folder.MakeUnreadable(segment.Name, at);
            Assert.True(log.Open() is { Rows.Count: 4 or 5, Highest: 6, Damage: { Summary: not null, IsUnreadable: true } }, $"{at}");
        }
    }

    [Fact]
    public void An_unreadable_record_beyond_the_mark_is_no_torn_write()
    {
        var log = Filled("one");
        var beforePowerFailure = _folder.BytesOf(JournalMark.Name);
        Append(log, 2, new byte[10_000]);
        _folder.Set(JournalMark.Name, beforePowerFailure);

        _folder.MakeUnreadable(_folder.Names()[0], 5000);

        Assert.Equal(2u, log.Open().Damage?.Summary?.End);
    }

    [Fact]
    public void An_unreadable_mark_or_spare_page_loses_nothing_and_an_unreadable_disk_is_no_damage()
    {
        var log = Filled("one", "two");
        _folder.MakeUnreadable(_folder.Names()[0], 5000);
        Assert.True(log.Open() is { Rows.Count: 2, Damage: null });

        _folder.MakeUnreadable(JournalMark.Name, 0);
        log.Open();
        Append(log, 3, new byte[1]);
        Assert.True(log.Open() is { Rows.Count: 3, Damage: null, HasMark: true });

        _folder.MakeUnreadable(JournalMark.Name, 0);
        _folder.MakeUnreadable(_folder.Names()[0], 0);
        Assert.Throws<IOException>(log.Open);
    }

    [Fact]
    public void A_purge_keeps_a_segment_whose_live_events_it_cannot_read()
    {
        var log = Filled("secret", new string('x', 10_000), "last");
        _folder.MakeUnreadable(_folder.Names()[0], 5000);

        Assert.Throws<IOException>(() => log.Delete(1, leavesNoTrace: true));

        Assert.Null(new JournalScan(_folder.Copy()).Damage);
    }

    [Fact]
    public void A_repair_that_keeps_failing_leaves_nothing_behind()
    {
        var log = Filled("one", "two");
        var damaged = _folder.Names()[0];
        _folder.Set(damaged, [0, .. _folder.BytesOf(damaged)[1..]]);
        for (var changes = 0; changes < 20; changes++)
        {
            log.Open();
            Assert.Equal([damaged], _folder.Names());
            _folder.ChangesUntilFailure = changes;
            Assert.Throws<IOException>(WriteReplacement);
            _folder.ChangesUntilFailure = null;
        }

        log.Open();
        WriteReplacement();
        log.Delete(2);
        _folder.LosePower(new Random(1));
        Assert.True(log.Open() is { Rows.Count: 20, Damage: null, Segments.Count: 1 });

        void WriteReplacement() => Enumerable.Range(3, 20).ToList().ForEach(number => Append(log, number, new byte[5000]));
    }

    private static void Append(SegmentLog log, long first, params byte[][] messages) => log.Append(
        first, [.. messages.Select(message => new PendingEvent(new EventRow(0, message, "m", 1, null, 0)))], new(Promises, (ulong)first));

    /// <summary>Works until the disk fails at a random change, loses the power or not, and compares the files with a list.</summary>
    private static string? ProblemUnder(int seed, bool skipsFlushes)
    {
        var random = new Random(seed);
        var folder = new SeededJournalFolder("journal") { SkipsFlushes = skipsFlushes };
        var log = new SegmentLog(folder, 8 << 10, random) { Copies = 1 + (seed % 2) };
        List<byte[]> written = [];
        var (confirmed, deleted) = (0, 0);
        for (var life = 0; life < 20; life++)
        {
            folder.Held = null;
            folder.ChangesUntilFailure = random.Next(random.Next(80));
            try
            {
                var scan = log.Open();
                if (scan.Damage is not null || (scan.Highest != confirmed && scan.Highest != written.Count) || scan.Mark.Deleted > deleted
                    || !scan.Rows.TrueForAll(row => row.Message.AsSpan().SequenceEqual(written[(int)row.SequenceNr - 1])))
                {
                    return $"seed {seed}, life {life}: {scan.Highest} of {confirmed} events; {scan.Damage}";
                }

                written = written[..(confirmed = (int)scan.Highest)];
                while (true)
                {
                    Step();
                }
            }
            catch (IOException) when (folder.ChangesUntilFailure < 0)
            {
                if (random.Next(2) == 0)
                {
                    folder.LosePower(random);
                }
            }
        }

        return null;

        void Step()
        {
            switch (random.Next(10))
            {
                case 0:
                    log.Delete(deleted = random.Next(deleted, confirmed + 1), leavesNoTrace: random.Next(2) == 0);
                    break;
                case 1:
                    log.Seal(log.Find(confirmed)?.Segment ?? 0);
                    break;
                case 2:
                    folder.Held = folder.Names().LastOrDefault();
                    log.Seal(log.Find(confirmed)?.Segment ?? 0);
                    folder.Held = null;
                    break;
                default:
                    byte[][] messages = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => new byte[random.Next(random.Next(5000))])];
                    Array.ForEach(messages, random.NextBytes);
                    written.AddRange(messages);
                    Append(log, confirmed + 1, messages);
                    confirmed = written.Count;
                    break;
            }
        }
    }

    private SegmentLog Filled(params string[] messages)
    {
        var log = new SegmentLog(_folder, 1 << 20, new Random(1));
        log.Open();
        foreach (var (i, message) in messages.Index())
        {
            Append(log, i + 1, Encoding.UTF8.GetBytes(message));
        }

        return log;
    }
}

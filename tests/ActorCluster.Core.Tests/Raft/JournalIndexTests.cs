using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using Xunit;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Tests.Raft;

public sealed class JournalIndexTests
{
    private static readonly byte[] Bytes = new byte[EntryPage.FullBytes];

    [Fact]
    public void Pages_have_exactly_the_committed_entries_across_overwrites_and_restarts()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(30, 500)))
        {
            var (index, rows, log) = RandomJournal(new Random(seed));
            for (var after = LogIndex.Zero; after < index.Base; after = after.Next)
            {
                var span = index.Find(after)!.Value;
                var read = rows[(int)span.FirstRow..((int)span.LastRow + 1)];
                var page = span.PageOf(read.OfType<EntriesAppended>())!.Slice(after, index.Base);
                Assert.NotEmpty(page.Entries);
                Assert.True(page.Previous == log.IdAt(after), $"seed {seed}, after {after}");
                Assert.True(page.Entries.SequenceEqual(log.Slice(after.Next, page.Last.Index)), $"seed {seed}, after {after}");
            }
        }
    }

    [Fact]
    public void A_lost_overwrite_gives_no_page()
    {
        var first = Append(EntryId.Zero, term: 1, count: 2);
        var overwrite = Append(first.Entries[0].Id, term: 2, count: 1);
        var next = Append(overwrite.Entries[0].Id, term: 2, count: 1);
        var span = new RowSpan(1, 3, EntryId.Zero, next.Entries[0].Id, 0, 0);

        Assert.Equal([1, 2, 2], span.PageOf([first, overwrite, next])!.Entries.Select(entry => entry.Term.Value));
        Assert.Null(span.PageOf([first, next]));
        Assert.Null(span.PageOf([first, overwrite]));
    }

    [Fact]
    public void New_rows_do_not_join_a_restored_page_whose_rows_may_be_gone()
    {
        var old = new RowSpan(1, 1, EntryId.Zero, new(new(1), new(1)), 0, 0);
        var appended = Append(old.Last, term: 1, count: 1);
        var index = new JournalIndex();

        index.Add(2, new Compacted(old.Last, Configuration.None, HardState.Initial) { Held = [old] }, 0);
        index.Add(3, appended, 0);
        index.Add(4, new Compacted(appended.Entries[0].Id, Configuration.None, HardState.Initial), 0);

        Assert.Equal(3, index.Find(old.Last.Index)?.FirstRow);
    }

    [Theory]
    [InlineData(0, 9, 0, 1)]
    [InlineData(2, 9, 0, 3)]
    [InlineData(0, 3, 0, 2)]
    [InlineData(0, 9, 4000, 4)]
    [InlineData(0, 0, 0, long.MaxValue)]
    public void The_oldest_pages_are_released_by_need_size_and_age(long neededAfter, long maxPages, long oldestMs, long firstRow)
    {
        var index = new JournalIndex();
        var last = EntryId.Zero;
        for (var row = 1; row <= 4; row++)
        {
            var appended = Append(last, term: 1, count: 1, EntryPage.FullBytes - Entry.Overhead);
            last = appended.Entries[0].Id;
            index.Add(row, appended, 0);
            index.Add(row, new Compacted(last, Configuration.None, HardState.Initial), row * 1000);
        }

        index.Release(new(new(neededAfter), maxPages * EntryPage.FullBytes, oldestMs));

        Assert.Equal(firstRow, index.FirstHeldRow);
    }

    private static EntriesAppended Append(EntryId previous, long term, int count, int bytes = 0)
    {
        var ids = Enumerable.Range(1, count).Select(number => new EntryId(new(term), previous.Index + number));
        return new(previous, [.. ids.Select(id => new Entry(id, EntryKind.Command, Bytes.AsMemory(0, bytes)))]);
    }

    /// <summary>The log is never compacted, and serves as the model.</summary>
    private static (JournalIndex Index, List<JournalEvent> Rows, RaftLog Log) RandomJournal(Random random)
    {
        var index = new JournalIndex();
        var log = new RaftLog();
        List<JournalEvent> rows = [];
        for (var term = 1; term <= 60; term++)
        {
            var any = log.IdAt(new(random.NextInt64(index.Base.Value, log.Last.Index.Value + 1)));
            if (random.Next(4) > 0)
            {
                var appended = Append(random.Next(4) == 0 ? any : log.Last, term, random.Next(1, 4), random.Next(200_000));
                log.Apply(appended);
                index.Add(rows.Count, appended, 0);
                rows.Add(appended);
                continue;
            }

            var compacted = new Compacted(any, Configuration.None, HardState.Initial);
            index.Add(rows.Count, compacted, 0);
            rows.Add(compacted with { Held = [.. index.Held] });
            index = random.Next(2) == 0 ? index : Restart(rows, any.Index);
        }

        return (index, rows, log);
    }

    /// <summary>A start reads the rows from the first one with an entry above the base.</summary>
    private static JournalIndex Restart(List<JournalEvent> rows, LogIndex logBase)
    {
        var index = new JournalIndex();
        var first = rows.FindIndex(row => row is EntriesAppended appended && appended.Entries[^1].Index > logBase);
        for (var row = first < 0 ? rows.Count - 1 : first; row < rows.Count; row++)
        {
            index.Add(row, rows[row], 0);
        }

        return index;
    }
}

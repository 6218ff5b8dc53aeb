using ActorCluster.Journal;
using Xunit;

namespace ActorCluster.Tests.Journal;

public sealed class DataFlushTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    private string Database => Path.Combine(_folder, "journal.db");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Each_change_is_flushed_after_it_is_written()
    {
        var flushed = 0L;
        using var file = new SqliteJournalFile($"Data Source={Database}", log => flushed = RandomAccess.GetLength(log));
        foreach (var change in new Action[] { () => file.Write([Row(1)]), () => file.Write([Row(2)]), () => file.Delete("a", 1, 10) })
        {
            var before = flushed;
            change();
            Assert.True(flushed > before);
            Assert.Equal(new FileInfo(Database + "-wal").Length, flushed);
        }
    }

    [Fact]
    public void A_failed_flush_fails_its_write_and_nothing_is_appended_behind_it()
    {
        var fails = false;
        using var file = new SqliteJournalFile($"Data Source={Database}", _ =>
        {
            if (fails)
            {
                throw new IOException("the disk has failed");
            }
        });
        file.Write([Row(1)]);

        // With a second connection, closing the first one leaves the write-ahead log in place.
        using var other = new SqliteJournalFile($"Data Source={Database}", null);
        Assert.Equal(1, other.HighestSequenceNr("a"));
        fails = true;
        Assert.Throws<IOException>(() => file.Write([Row(2)]));
        fails = false;
        file.Write([Row(3)]);

        Assert.Equal(1, WriteAheadLog.Commits(Database));
        Assert.Equal(3, other.HighestSequenceNr("a"));
    }

    private static EventRow Row(long number) => new(number, [1], "", 1, "writer", 0) { PersistenceId = "a" };
}

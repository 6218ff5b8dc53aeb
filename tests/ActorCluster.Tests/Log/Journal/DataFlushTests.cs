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
    public void A_failed_flush_fails_its_write_and_the_next_process_writes_the_log_again()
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
        fails = true;
        Assert.Throws<IOException>(() => file.Write([Row(2)]));
        File.SetLastWriteTimeUtc(Database + "-wal", DateTime.UnixEpoch);

        var flushed = DateTime.UnixEpoch;
        using var next = new SqliteJournalFile($"Data Source={Database}", log => flushed = File.GetLastWriteTimeUtc(log));
        Assert.Equal(2, next.HighestSequenceNr("a"));
        Assert.NotEqual(DateTime.UnixEpoch, flushed);
    }

    [Fact]
    public void A_log_that_cannot_be_moved_into_the_file_is_reported_until_it_can()
    {
        using var file = new SqliteJournalFile($"Data Source={Database}", _ => { });
        file.Write([Row(1)]);
        using (var other = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={Database};Pooling=False"))
        {
            other.Open();
            using var reading = new Microsoft.Data.Sqlite.SqliteCommand("SELECT 1 FROM journal", other).ExecuteReader();
            Assert.Null(ProblemAfter(2, megabytes: 5));
            Assert.Contains("reads the file", ProblemAfter(3, megabytes: 50));
        }

        Assert.Null(ProblemAfter(4, megabytes: 5));

        string? ProblemAfter(long number, int megabytes)
        {
            file.Write([new(number, new byte[megabytes << 20], "", 1, "writer", 0) { PersistenceId = "a" }]);
            file.CheckpointWhenDue();
            return file.CheckpointProblem;
        }
    }

    [Fact]
    public void A_stray_mark_of_deletion_hides_no_event_behind_one_that_is_kept()
    {
        using var file = new SqliteJournalFile($"Data Source={Database}", null);
        file.Write([Row(1), Row(2), Row(3), Row(4)]);
        file.Delete("a", 1, 10);
        using var other = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={Database};Pooling=False");
        other.Open();
        using var flip = new Microsoft.Data.Sqlite.SqliteCommand("UPDATE journal SET deleted = 1 WHERE sequence_number > 2", other);
        flip.ExecuteNonQuery();
        Assert.Equal((3, 4), file.Read("a", 1, 9, 9, _ => { }));
    }

    private static EventRow Row(long number) => new(number, [1], "", 1, "writer", 0) { PersistenceId = "a" };
}

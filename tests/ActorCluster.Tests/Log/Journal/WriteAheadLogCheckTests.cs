using ActorCluster.Journal;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.Journal;

/// <summary>Each test changes a copy of a journal as a crash would have left it.</summary>
public sealed class WriteAheadLogCheckTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    private readonly SqliteJournalFile _running;
    private long _written;

    public WriteAheadLogCheckTests() => _running = new SqliteJournalFile($"Data Source={Running}", _ => { });

    private string Running => Path.Combine(_folder, "running.db");

    private byte[] Log
    {
        get
        {
            using var file = new FileStream(Running + "-wal", FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var log = new byte[file.Length];
            file.ReadExactly(log);
            return log;
        }
    }

    public void Dispose()
    {
        _running.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void A_flipped_bit_before_the_last_two_commits_is_damage()
    {
        Write(10);
        var end = Log.Length;
        Write(2);
        var random = new Random(1);
        foreach (var at in Enumerable.Range(0, 60).Concat(Enumerable.Range(0, 100).Select(_ => random.Next(end))))
        {
            var log = Log;
            log[at] ^= 4;
            Assert.Contains("-wal is damaged", Assert.Throws<SqliteException>(() => Recover(log)).Message);
        }
    }

    [Theory]
    [InlineData(10)]
    [InlineData(700)] // The log has begun anew, and old frames follow the new ones.
    public void Any_sectors_of_the_last_commit_may_be_missing(int commits)
    {
        Write(commits);
        var before = Log;
        Write(1, bytes: 30_000);
        var random = new Random(commits);
        for (var round = 0; round < 30; round++)
        {
            var log = Log;
            Array.Resize(ref before, log.Length);
            foreach (var sector in Enumerable.Range(0, log.Length / 512).Where(_ => random.Next(1 + (round * 3)) == 0))
            {
                before.AsSpan(sector * 512, 512).CopyTo(log.AsSpan(sector * 512));
            }

            Assert.InRange(Recover(log), commits, commits + 1);
        }
    }

    [Fact]
    public void A_frame_header_that_is_torn_between_two_sectors_ends_no_commit()
    {
        const int CommitWordOfFrame41 = 32 + (41 * (24 + 4096)) + 4;
        Write(1);
        Write(1, bytes: 300_000);
        var log = Log;
        log[CommitWordOfFrame41 + 3] = 9;
        Assert.Equal(1, Recover(log));
    }

    private void Write(int commits, int bytes = 100)
    {
        for (var i = 0; i < commits; i++)
        {
            _running.Write([new EventRow(++_written, new byte[bytes], "", 1, "writer", 0) { PersistenceId = "a" }]);
            _running.CheckpointWhenDue();
        }
    }

    private long Recover(byte[] log)
    {
        var copy = Path.Combine(_folder, "copy.db");
        File.Copy(Running, copy, overwrite: true);
        File.WriteAllBytes(copy + "-wal", log);
        using var file = new SqliteJournalFile($"Data Source={copy}", _ => { });
        return file.HighestSequenceNr("a");
    }
}

using System.Buffers.Binary;

namespace ActorCluster.Tests.Journal;

/// <summary>Reads SQLite's write-ahead log (sqlite.org/fileformat2.html, section 4).</summary>
internal static class WriteAheadLog
{
    private const int HeaderBytes = 32;
    private const int FrameHeaderBytes = 24;

    /// <summary>How many transactions stand in the log of a database: their last frames say how large the database is.</summary>
    public static int Commits(string database)
    {
        using var file = new FileStream(database + "-wal", FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var log = new byte[file.Length];
        file.ReadExactly(log);
        var pageBytes = BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(8));
        var commits = 0;
        for (var frame = HeaderBytes; frame < log.Length; frame += FrameHeaderBytes + pageBytes)
        {
            commits += BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(frame + 4)) > 0 ? 1 : 0;
        }

        return commits;
    }
}

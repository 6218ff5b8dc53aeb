using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.Journal;

/// <summary>
/// Finds damage in SQLite's write-ahead log (sqlite.org/fileformat2.html, section 4). SQLite takes the first bad frame for the log's end
/// and silently drops all commits after it. That is right for a write that a power cut has torn. But each commit is flushed before the next
/// transaction begins, so a bad frame is damage if a later transaction follows:
/// <code>
/// frames   ok  commit  BAD  commit              torn: never acknowledged
/// frames   ok  commit  BAD  commit  ok …        damaged: the last frame continues the checksum of a commit that was flushed
/// </code>
/// </summary>
internal static class WriteAheadLogCheck
{
    private const int HeaderBytes = 32;
    private const int FrameHeaderBytes = 24;
    private const int SectorBytes = 512;
    private const int UsualPageBytes = 4096;
    private const uint BigEndianMagic = 0x377F0683;

    /// <summary>Call it before SQLite opens the database for writing: that would destroy the evidence.</summary>
    /// <exception cref="SqliteException">The log is damaged.</exception>
    public static void Run(string database)
    {
        // Another connection may be writing, and its frames can look bad once. They do not twice.
        var path = database + "-wal";
        if (File.Exists(path) && FindDamage(path) is { } at && FindDamage(path) == at)
        {
            throw new SqliteException($"{path} is damaged near byte {at}, and commits after it would be lost.", raw.SQLITE_CORRUPT);
        }
    }

    private static long? FindDamage(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var header = new byte[HeaderBytes];
        if (RandomAccess.Read(file, header, 0) < HeaderBytes)
        {
            return null;
        }

        var isBigEndian = Word(header, 0) == BigEndianMagic;
        var hasHeader = Word(header, 0) != 0 && Checksum(header.AsSpan(..24), default, isBigEndian) == (Word(header, 24), Word(header, 28));
        var frame = new byte[FrameHeaderBytes + (hasHeader ? Word(header, 8) : UsualPageBytes)];
        var logSalt = (Word(header, 16), Word(header, 20));
        var before = (Salt: logSalt, Sum: (Word(header, 24), Word(header, 28)), IsCommit: false);
        long? firstBad = hasHeader ? null : 0;
        for (long at = HeaderBytes; RandomAccess.Read(file, frame, at) == frame.Length; at += frame.Length)
        {
            // Frames with another salt are left over from before the last checkpoint.
            var (salt, sum) = ((Word(frame, 8), Word(frame, 12)), (Word(frame, 16), Word(frame, 20)));
            var continues = salt == before.Salt && (salt == logSalt || !hasHeader) && Word(frame, 0) != 0
                && Checksum(frame.AsSpan(FrameHeaderBytes), Checksum(frame.AsSpan(..8), before.Sum, isBigEndian), isBigEndian) == sum;
            if (continues && before.IsCommit && firstBad is not null)
            {
                return firstBad;
            }

            firstBad ??= continues ? null : at;

            // A bad frame whose header lies in two sectors can have the commit mark of an older frame.
            var isHeaderWhole = continues || at % SectorBytes <= SectorBytes - FrameHeaderBytes;
            before = (salt, sum, IsCommit: isHeaderWhole && Word(frame, 4) != 0);
        }

        return null;
    }

    private static uint Word(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt32BigEndian(bytes[at..]);

    private static (uint, uint) Checksum(ReadOnlySpan<byte> bytes, (uint, uint) before, bool isBigEndian)
    {
        var (first, second) = before;
        for (var at = 0; at < bytes.Length; at += 8)
        {
            first += (isBigEndian ? Word(bytes, at) : BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..])) + second;
            second += (isBigEndian ? Word(bytes, at + 4) : BinaryPrimitives.ReadUInt32LittleEndian(bytes[(at + 4)..])) + first;
        }

        return (first, second);
    }
}

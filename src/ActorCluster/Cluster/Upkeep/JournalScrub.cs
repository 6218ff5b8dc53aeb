using System.IO.Hashing;
using ActorCluster.Journal.Segments;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Rereads the journal's segments. A running member has its log in memory, so a snapshot replaces damaged records without a peer, and
/// before the next start needs them.
/// </summary>
internal sealed class JournalScrub(
    SegmentLogs? logs, string persistenceId, NodeView view, LogMaintenance maintenance, ILoggingAdapter logger)
{
    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    /// <param name="pace">Is told each number of bytes read, and delays the scrub.</param>
    public async Task RunAsync(Func<int, Task> pace)
    {
        var log = logs?[persistenceId];
        foreach (var (name, length, hash) in log?.Contents() ?? [])
        {
            if (await IsDamagedAsync(log!.Folder, name, length, hash, pace))
            {
                logger.Warning("{0} is damaged. A snapshot will replace its entries.", Path.Combine(log.Folder.Path, name));
                var through = view.Machine.Applied.Index;
                if (await maintenance.SnapshotAsync(dropsTail: true))
                {
                    // If the journal has not dropped them yet, the next scrub finds the file again.
                    await maintenance.PurgeJournalAsync(through, PurgeTimeout);
                }

                return;
            }
        }
    }

    private static async Task<bool> IsDamagedAsync(IJournalFolder folder, string name, long length, byte[] expected, Func<int, Task> pace)
    {
        // The journal may have sealed or deleted the file since it was listed.
        using var file = folder.Read(name);
        if (file is null)
        {
            return false;
        }

        var hash = new XxHash128();
        var buffer = new byte[64 << 10];
        for (var position = 0L; position < length; position += buffer.Length)
        {
            var (read, areReadable) = BadSectors.Read(file, position, buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - position)));
            if (!areReadable)
            {
                return true;
            }

            hash.Append(buffer.AsSpan(0, read));
            await pace(read);
        }

        return !hash.GetCurrentHash().AsSpan().SequenceEqual(expected);
    }
}

using System.IO.Hashing;
using ActorCluster.Journal;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Rereads the journal's segments. A running member has its log in memory, so a snapshot replaces damaged records without a peer, and
/// before the next start needs them.
/// </summary>
/// <param name="replica">Its journal is checked.</param>
/// <param name="pace">Is told each number of bytes read, and delays the scrub.</param>
internal sealed class JournalScrub(Replica replica, Func<int, Task> pace)
{
    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    public async Task RunAsync()
    {
        var log = SegmentLogs.Of(replica.System)?[replica.Settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId];
        foreach (var (name, length, hash) in log?.Contents() ?? [])
        {
            if (await IsDamagedAsync(log!.Folder, name, length, hash))
            {
                replica.Scope.Log.Warning("{0} is damaged. A snapshot will replace its entries.", Path.Combine(log.Folder.Path, name));
                var through = replica.View.Machine.Applied.Index;
                if (await replica.Maintenance.SnapshotAsync(dropsTail: true))
                {
                    // If the journal has not dropped them yet, the next scrub finds the file again.
                    await replica.Maintenance.PurgeJournalAsync(through, PurgeTimeout);
                }

                return;
            }
        }
    }

    private async Task<bool> IsDamagedAsync(IJournalFolder folder, string name, long length, byte[] expected)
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

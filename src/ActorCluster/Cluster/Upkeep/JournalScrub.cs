using System.IO.Hashing;
using ActorCluster.Core.Repair;
using ActorCluster.Journal.Segments;

namespace ActorCluster.Upkeep;

/// <summary>
/// Rereads the journal's segments. A running member has its log in memory, so a snapshot replaces damaged records without a peer, and
/// before the next start needs them.
/// </summary>
internal sealed class JournalScrub(SegmentLogs? logs, string persistenceId, NodeView view, LogMaintenance maintenance)
{
    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    private SegmentLog? Log => logs?[persistenceId];

    /// <summary>Writes to a deleted file succeed, so only a look at the folder reveals the loss.</summary>
    public void ReportMissing()
    {
        if (FindMissing() is { } problem)
        {
            view.Damage.Report(new DamageReport.JournalDamaged(problem));
        }
    }

    /// <param name="pace">Is told each number of bytes read, and delays the scrub.</param>
    /// <returns>Null if the journal is intact.</returns>
    public async Task<string?> FindDamageAsync(Func<int, Task> pace)
    {
        var log = Log;
        foreach (var (name, length, hash) in log?.Contents() ?? [])
        {
            if (await IsDamagedAsync(log!.Folder, name, length, hash, pace))
            {
                return $"{Path.Combine(log.Folder.Path, name)} is damaged";
            }
        }

        return FindMissing();
    }

    public async Task<bool> ReplaceAsync()
    {
        Log?.SealNewest();
        var through = view.Member.Last;
        return await maintenance.SnapshotAsync(dropsThrough: through.Next)
            && await maintenance.PurgeJournalAsync(through, PurgeTimeout)
            && FindMissing() is null;
    }

    private string? FindMissing() => Log is { } log && log.FindMissing() is { } name
        ? $"{Path.Combine(log.Folder.Path, name)} is missing"
        : null;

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

using ActorCluster.Backups.Incremental;
using Akka.Event;

namespace ActorCluster.Backups;

/// <summary>Collects the <see cref="SideData"/> of one replica from its features.</summary>
internal sealed class SideDataReader(
    string? space, IReadOnlyList<Func<bool, CancellationToken, Task<BackupPart>>> readParts, ILoggingAdapter logger)
{
    /// <summary>Also logs the warning, because etcd's clients do not show it.</summary>
    public async Task<SideData> ReadAsync(CancellationToken token, bool allowsStale = false, BackupDraft? draft = null)
    {
        var parts = await Task.WhenAll(readParts.Select(read => read(allowsStale, token)));
        List<string> gaps = [.. parts.SelectMany(part => part.Gaps)];
        SideRecord[] name = space is not null ? [SideRecord.OfSingleSpace(space)] : [];
        List<MissingSpace> missing = [];
        List<SideRecord> own = [.. parts.SelectMany(part => part.Records)];
        var records = name.Concat(own).ToAsyncEnumerable()
            .Concat(parts.ToAsyncEnumerable().SelectMany(part => part.Stream(draft)).Select(NoteIfMissing));
        var data = new SideData(records, gaps, "") { OwnRecords = own, MissingSpaces = missing };
        if (string.Join(" and ", gaps.Concat(parts.SelectMany(part => part.Losses))) is not { Length: > 0 } lacking)
        {
            return data;
        }

        logger.Warning("A backup lacks {0}", lacking);
        return data with { Warning = $"the backup lacks {lacking}, which a restore does not bring back" };

        SideRecord NoteIfMissing(SideRecord record)
        {
            if (MissingSpace.In(record) is { } unsaved)
            {
                logger.Warning("A backup lacks space {0}: {1}", unsaved.Name, unsaved.Reason);
                missing.Add(unsaved);
            }

            return record;
        }
    }
}

using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Writing;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>Mirrors all histories of one cluster. A problem with one space is reported, and does not stop the others.</summary>
internal sealed class StandbyFollower(
    IObjectStore archive, IObjectStore folder, History cluster, TimeProvider time, Action<string> report, Action<string> warn)
{
    /// <summary>A survey lists the whole log, so it is rare.</summary>
    private const int SurveyEveryMs = 300_000;

    private const int RepeatLinesAfterMs = 10_000;
    private const string OwnerPrefix = "standby-";

    private readonly Dictionary<string, HistoryMirror> _mirrors = [];
    private readonly Dictionary<string, (string Text, long AtMs)> _lines = [];
    private long _surveyDueMs;

    public bool IsPromoted => _mirrors.GetValueOrDefault(cluster.Id)?.End?.Kind == LogObjectKind.Seal;

    /// <summary>The cluster that a folder follows, whatever other clusters the archive has by now; null for another folder.</summary>
    public static async Task<History?> FindClusterAsync(IObjectStore folder, ArchiveCatalog catalog, CancellationToken cancellation)
    {
        if ((await folder.ListAsync(OwnerPrefix, cancellation).FirstOrDefaultAsync(cancellation)).Name is not { } owner)
        {
            return null;
        }

        return catalog.Selected.FirstOrDefault(history => OwnerPrefix + history.Id == owner)
            ?? throw new FormatException($"{folder.Location} follows another cluster, {owner[OwnerPrefix.Length..]}");
    }

    /// <summary>A standby deletes old objects in its folder, so it must never be given an archive.</summary>
    public static async Task<History> ClaimAsync(IObjectStore folder, ArchiveCatalog catalog, CancellationToken cancellation)
    {
        if (await FindClusterAsync(folder, catalog, cancellation) is { } followed)
        {
            return followed;
        }

        if (await History.ListAsync(folder, "", cancellation) is [_, ..])
        {
            throw new FormatException($"{folder.Location} is an archive: give the standby a folder of its own");
        }

        var cluster = catalog.Cluster();
        await folder.CreateJsonAsync(OwnerPrefix + cluster.Id, cluster.Id, cancellation);
        return cluster;
    }

    public async Task FollowOnceAsync(CancellationToken cancellation)
    {
        var surveys = time.NowMs >= _surveyDueMs;
        var isComplete = await TryAsync("the archive", () => ListAsync(surveys, cancellation));
        foreach (var mirror in _mirrors.Values)
        {
            var subject = $"space {mirror.History.Space} ({mirror.History.Id})";
            if (await TryAsync(subject, () => mirror.FollowAsync(surveys, cancellation)))
            {
                Print(report, subject, $"{subject} is at entry {mirror.End!.Last}, {RestorePoint.TimeText(mirror.End.ClockUnixMs)}");
            }
        }

        if (surveys && isComplete)
        {
            _surveyDueMs = time.NowMs + SurveyEveryMs;
        }
    }

    private async Task ListAsync(bool surveys, CancellationToken cancellation)
    {
        var listed = await History.ListAsync(archive, cluster.Id, cancellation, id => surveys || !_mirrors.ContainsKey(id));
        listed.ForEach(history => _mirrors.TryAdd(history.Id, new(new(archive, history), new(folder, history))));
        if (!surveys)
        {
            return;
        }

        foreach (var history in await History.ListAsync(folder, cluster.Id, cancellation))
        {
            // Only the mark of a deleted space ends its copy. If the archive loses a history, this may be the last one.
            var local = new HistoryStore(folder, history);
            if (await archive.GetAsync(local.Ended, cancellation) is { } mark)
            {
                await folder.CreateAsync(local.Ended, mark, cancellation);
            }
            else if (await local.ListAsync(local.Ended, cancellation) is [_, ..])
            {
                await Retention.DeleteHistoryAsync(local, cancellation);
                _mirrors.Remove(history.Id);
            }
        }
    }

    private async Task<bool> TryAsync(string subject, Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (IOException cause)
        {
            Print(warn, $"problem of {subject}", $"{subject} is not followed at {time.GetUtcNow():u}: {cause.Message}");
            return false;
        }
    }

    private void Print(Action<string> write, string subject, string text)
    {
        if (!_lines.TryGetValue(subject, out var last) || (last.Text != text && time.NowMs - last.AtMs >= RepeatLinesAfterMs))
        {
            _lines[subject] = (text, time.NowMs);
            write(text);
        }
    }
}

using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>
/// Mirrors all histories of one cluster, and after a restore those of its successor. A problem with one space is reported, and does not
/// stop the others.
/// </summary>
internal sealed class StandbyFollower(
    IObjectStore archive, IObjectStore folder, string cluster, TimeProvider time, Action<string> report, Action<string> warn)
{
    /// <summary>A survey lists the whole log, so it is rare.</summary>
    private const int SurveyEveryMs = 300_000;

    private const int RepeatLinesAfterMs = 10_000;

    private readonly Dictionary<string, HistoryMirror> _mirrors = [];
    private readonly Dictionary<string, (string Text, long AtMs)> _lines = [];
    private long _surveyDueMs;
    private bool _mayHaveSuperseded = true;

    public string Cluster { get; private set; } = cluster;

    public bool IsPromoted { get; private set; }

    public async Task FollowOnceAsync(CancellationToken cancellation)
    {
        var surveys = time.NowMs >= _surveyDueMs;
        var isListed = await TryAsync("the archive", () => ListAsync(surveys, cancellation));
        var isComplete = isListed && _mirrors.ContainsKey(Cluster);
        foreach (var mirror in _mirrors.Values)
        {
            var subject = $"space {mirror.History.Space} ({mirror.History.Id})";
            if (await TryAsync(subject, () => mirror.FollowAsync(surveys, cancellation)))
            {
                Print(report, subject, $"{subject} is at entry {mirror.End!.Last}, {RestorePoint.TimeText(mirror.End.ClockUnixMs)}");
            }
            else
            {
                isComplete = false;
            }
        }

        if (surveys && isListed)
        {
            _surveyDueMs = time.NowMs + SurveyEveryMs;
            await TryAsync("the archive", () => WarnOfRivalAsync(cancellation));
        }

        await TryAsync("production", () => FollowProductionAsync(isComplete, cancellation));
    }

    /// <summary>Reads the record after the log, because a seal comes after the record that explains it.</summary>
    private async Task FollowProductionAsync(bool isComplete, CancellationToken cancellation)
    {
        var production = await Production.ReadAsync(archive, cancellation);
        if (production.Promoted.Contains(Cluster) || !production.Ended.Contains(Cluster))
        {
            IsPromoted = _mirrors.GetValueOrDefault(Cluster)?.End?.Kind == LogObjectKind.Seal;
        }
        else if (production.HasSuperseded(Cluster))
        {
            await StandbyFolder.FollowAsync(folder, production.Cluster, cancellation);
            report($"cluster {production.Cluster} has superseded {Cluster}, and is followed from now on");
            Cluster = production.Cluster;
            _mirrors.Clear();
            _surveyDueMs = 0;
            _mayHaveSuperseded = true;
            return;
        }

        if (production.IsKnown && !production.IsOrWas(Cluster))
        {
            Print(warn, "production", $"the followed cluster {Cluster} is not production, which is {production.Cluster}");
        }

        // Until now, the old copy was the only complete one in the folder.
        if (_mayHaveSuperseded && isComplete && production.Cluster == Cluster)
        {
            await StandbyFolder.DropSupersededAsync(folder, production, cancellation);
            _mayHaveSuperseded = false;
        }
    }

    private async Task WarnOfRivalAsync(CancellationToken cancellation)
    {
        if ((await History.ListIdsAsync(archive, cancellation)).Any(ids => ids.Contains(Cluster))
            && await Rivals.FindAsync(await ArchiveCatalog.ReadAsync(archive, Cluster, cancellation), Cluster, cancellation) is { } rival)
        {
            warn(rival);
        }
    }

    private async Task ListAsync(bool surveys, CancellationToken cancellation)
    {
        var listed = await History.ListAsync(archive, Cluster, cancellation, id => surveys || !_mirrors.ContainsKey(id));
        listed.ForEach(history => _mirrors.TryAdd(history.Id, new(new(archive, history), new(folder, history))));
        if (!surveys)
        {
            return;
        }

        foreach (var history in await History.ListAsync(folder, Cluster, cancellation))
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

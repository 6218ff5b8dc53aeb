using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Writing;
using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Succession;

/// <summary>Deletes superseded clusters after the window. A service that restores itself leaves one behind at each start.</summary>
internal sealed class FormerClusters(NodeArchive archive, ProductionWatch watch)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(6);

    public BackgroundTask Declaration => new("the expiry of former clusters' archives", TaskRole.LeaderEvenIfPaused, RunAsync)
    {
        Retry = Backoff.OfMilliseconds(1000, 600_000),
    };

    /// <returns>When the next history is due.</returns>
    public static async Task<long> ExpireAsync(IObjectStore store, long nowUnixMs, long keepMs, CancellationToken cancellation)
    {
        var production = await Production.ReadAsync(store, cancellation);
        var former = (await History.ListIdsAsync(store, cancellation)).Where(ids => production.HasSuperseded(ids.Key));
        var wanted = former.SelectMany(ids => ids).ToHashSet();
        List<string> unreadable = [];
        var dueUnixMs = long.MaxValue;
        foreach (var history in await History.ListAsync(store, "", cancellation, wanted.Contains, (cluster, _) => unreadable.Add(cluster)))
        {
            var next = await Retention.ExpireAsync(new(store, history), nowUnixMs, keepMs, cancellation);
            dueUnixMs = Math.Min(dueUnixMs, next ?? long.MaxValue);
        }

        await production.DeleteEarlierAsync(store, cancellation);
        return unreadable is [var first, ..]
            ? throw new IOException($"cluster {first} cannot be read. Restore its key, or delete its objects")
            : dueUnixMs;
    }

    private async Task<NextRun> RunAsync(CancellationToken term)
    {
        if (watch.Standing != ClusterStanding.Production)
        {
            return NextRun.After(archive.Settings.Every);
        }

        var dueUnixMs = await ExpireAsync(archive.Store, archive.NowUnixMs, archive.Settings.DeleteAfterMs, term);
        return NextRun.At(dueUnixMs, archive.Time, LongestPause);
    }
}

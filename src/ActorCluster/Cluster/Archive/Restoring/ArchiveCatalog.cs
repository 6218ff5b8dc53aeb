using ActorCluster.Archive.Objects;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Restoring;

/// <summary>The histories in a location. It never guesses between two that fit.</summary>
/// <param name="Store">The archive.</param>
/// <param name="All">Oldest first.</param>
/// <param name="Chosen">The history that the operator has named.</param>
internal sealed record ArchiveCatalog(IObjectStore Store, List<History> All, History? Chosen)
{
    /// <summary>The chosen cluster's histories, the chosen space's, or else all.</summary>
    public IEnumerable<History> Selected => All.Where(each => Chosen is null || each.Cluster == Chosen.Id || each.Id == Chosen.Id);

    public static async Task<ArchiveCatalog> ReadAsync(IObjectStore store, string? historyId, CancellationToken cancellation)
    {
        var all = await History.ListAsync(store, "", cancellation);
        if (all.Count == 0)
        {
            throw new IOException($"{store.Location} has no archive: its objects under histories/ are missing");
        }

        var chosen = all.Find(each => each.Id == historyId);
        return historyId is null || chosen is not null
            ? new(store, all, chosen)
            : throw new FormatException($"{store.Location} has no history {historyId}: see 'archive list'");
    }

    /// <summary>The default space's history in the chosen cluster, or in the only one.</summary>
    public History Cluster() => All.FindAll(each => each.IsDefault && (Chosen is null || Chosen.Cluster == each.Id)) switch
    {
        [] => throw new IOException($"the default space's object under histories/ is missing in {Store.Location}"),
        [var only] => only,
        var several => throw Ambiguous("the archive has several clusters, as after a restore or a drill", several),
    };

    /// <summary>A name has one history at a time, so a time tells them apart. An index does not.</summary>
    public History Space(string name, RestorePoint point)
    {
        var cluster = Cluster().Id;
        var named = Selected.Where(each => each.Cluster == cluster && each.Space == name).ToList();
        if (named.Count == 0)
        {
            throw new FormatException($"the archive has no space '{name}': choose one from 'archive list' with --from-space");
        }

        return named.Count > 1 && point.UnixMs is null
            ? throw Ambiguous($"space '{name}' has several histories, and no --time is given", named)
            : named.FindLast(each => each.OpenedUnixMs <= point.UnixMs) ?? named[0];
    }

    public Task<HistoryReader> OpenAsync(History history, CancellationToken cancellation) =>
        HistoryReader.OpenAsync(new(Store, history), cancellation);

    /// <summary>
    /// The erasures after an entry, with those in the space's later histories. A copy under another name or in another cluster may be the
    /// successor, whose erasures count, or a drill, whose erasures must not cost real data.
    /// </summary>
    /// <param name="reader">The restored history.</param>
    /// <param name="index">The last restored entry.</param>
    /// <param name="ofCopies">The IDs of the copies or their clusters that count; null if the operator has not said.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async Task<List<ErasedStream>> ErasuresAfterAsync(
        HistoryReader reader, long index, IReadOnlyList<string>? ofCopies, CancellationToken cancellation)
    {
        var restored = reader.Store.History;
        var erased = await reader.Store.ReadErasuresAsync(index, reader.End, cancellation);
        List<History> undecided = [];
        foreach (var later in All.Where(each => MaySucceed(each, restored)))
        {
            var isSameSpace = later.Cluster == restored.Cluster && later.Space == restored.Space;
            var counts = isSameSpace || ofCopies?.Any(id => id == later.Id || id == later.Cluster) == true;
            var store = new HistoryStore(Store, later);
            if (counts)
            {
                erased.AddRange(await store.ReadErasuresAsync(0, (await OpenAsync(later, cancellation)).End, cancellation));
            }
            else if (ofCopies is null && await store.ListAsync(store.Erasures, cancellation) is [_, ..])
            {
                undecided.Add(later);
            }
        }

        return undecided.Count == 0 ? erased : throw new FormatException(
            $"streams were erased in copies of space '{restored.Space}': {Describe(undecided)}. "
            + "Name the copies that were no drills with --erasures-of, or give --erasures-of none");
    }

    /// <summary>A second attempt at a restore descends from the same history as the first one, and not from the first one.</summary>
    private static bool MaySucceed(History later, History earlier) => later.Ancestors.Contains(earlier.Id)
        || (later.OpenedUnixMs > earlier.OpenedUnixMs && later.Ancestors.Intersect(earlier.Ancestors).Any());

    private static FormatException Ambiguous(string problem, List<History> candidates) =>
        new($"{problem}. Choose one with --history: {Describe(candidates)}");

    private static string Describe(List<History> histories) =>
        string.Join(", ", histories.Select(each => $"{each.Id} (since {RestorePoint.TimeText(each.OpenedUnixMs)})"));
}

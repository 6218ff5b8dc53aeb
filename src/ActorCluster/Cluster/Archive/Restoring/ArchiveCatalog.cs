using System.Runtime.ExceptionServices;
using ActorCluster.Archive.Objects;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Restoring;

/// <summary>The histories in a location. It chooses production, and never guesses between two that fit.</summary>
/// <param name="Store">The archive.</param>
/// <param name="All">Oldest first.</param>
/// <param name="Chosen">The history that the operator has named.</param>
internal sealed record ArchiveCatalog(IObjectStore Store, List<History> All, History? Chosen)
{
    public Production Production { get; private init; } = Production.None;

    /// <summary>The clusters with a history that cannot be read, and the causes. The selected cluster is never among them.</summary>
    public IReadOnlyDictionary<string, Exception> Unreadable { get; private init; } = new Dictionary<string, Exception>();

    /// <summary>The chosen cluster's histories, the chosen space's, production's, or else all.</summary>
    public IEnumerable<History> Selected => All.Where(each => Chosen is { IsDefault: false } ? each.Id == Chosen.Id : IsInCluster(each));

    private string? ClusterId => Chosen?.Cluster ?? (Production.IsKnown ? Production.Cluster : null);

    public static async Task<ArchiveCatalog> ReadAsync(IObjectStore store, string? historyId, CancellationToken cancellation)
    {
        var production = Production.None;
        try
        {
            production = await Production.ReadAsync(store, cancellation);
        }
        catch (Exception cause) when (historyId is not null && History.IsUnreadable(cause))
        {
            // A named history needs no record, and a drill can have a key of its own.
        }

        Dictionary<string, Exception> unreadable = [];
        var all = await History.ListAsync(store, "", cancellation, skip: (cluster, cause) => unreadable[cluster] = cause);
        var chosen = all.Find(each => each.Id == historyId);
        var catalog = new ArchiveCatalog(store, all, chosen) { Production = production, Unreadable = unreadable };
        var needed = chosen?.Cluster ?? historyId ?? catalog.ClusterId;
        if (unreadable.FirstOrDefault(each => needed is null || each.Key == needed).Value is { } obstacle)
        {
            ExceptionDispatchInfo.Throw(obstacle);
        }

        if (all.Count == 0)
        {
            throw new IOException($"{store.Location} has no archive: its objects under histories/ are missing");
        }

        return historyId is null || chosen is not null
            ? catalog
            : throw new FormatException($"{store.Location} has no history {historyId}: see 'archive list'");
    }

    /// <summary>Chooses the cluster that was production at a point's time, unless the operator has named one.</summary>
    public ArchiveCatalog At(RestorePoint point) => this with
    {
        Chosen = Chosen ?? All.FindLast(each => each.IsDefault && Production.IsOrWas(each.Id) && each.OpenedUnixMs <= point.UnixMs),
    };

    /// <summary>The default space's history in the chosen cluster, in production, or in the only one.</summary>
    public History Cluster() => All.FindAll(each => each.IsDefault && IsInCluster(each)) switch
    {
        [] => throw new IOException($"the default space's object under histories/{ClusterId} is missing in {Store.Location}"),
        [var only] => only,
        var several => throw Ambiguous("the archive has several clusters, and does not know which is production", several),
    };

    public bool HasOnly(string cluster) => Unreadable.Count == 0 && All.TrueForAll(each => each.Cluster == cluster);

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
    /// The erasures after an entry, with those in the space's later histories. A copy under another name or outside production may be the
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
            var isSuccessor = later.Space == restored.Space && Production.IsOrWas(later.Cluster) && Production.IsOrWas(restored.Cluster);
            var counts = isSameSpace || isSuccessor || ofCopies?.Any(id => id == later.Id || id == later.Cluster) == true;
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

    private bool IsInCluster(History history) => ClusterId is null || history.Cluster == ClusterId;

    /// <summary>A second attempt at a restore descends from the same history as the first one, and not from the first one.</summary>
    private static bool MaySucceed(History later, History earlier) => later.Ancestors.Contains(earlier.Id)
        || (later.OpenedUnixMs > earlier.OpenedUnixMs && later.Ancestors.Intersect(earlier.Ancestors).Any());

    private static FormatException Ambiguous(string problem, List<History> candidates) =>
        new($"{problem}. Choose one with --history: {Describe(candidates)}");

    private static string Describe(List<History> histories) =>
        string.Join(", ", histories.Select(each => $"{each.Id} (since {RestorePoint.TimeText(each.OpenedUnixMs)})"));
}

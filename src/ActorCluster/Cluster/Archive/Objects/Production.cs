using System.Text.Json.Serialization;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Objects;

/// <summary>
/// Says which cluster of an archive is production. Each change is a new object with the next number, so of two competing changes only
/// one succeeds. The newest object has the whole record. Invariants:
/// <list type="number">
/// <item>A cluster names itself only when it can be restored.</item>
/// <item>It does so only if there is no record, or if a command has ended the named cluster for it.</item>
/// <item>A cluster that has ended never serves as production again.</item>
/// </list>
/// </summary>
/// <param name="Number">0 if the archive has no record, as those of 0.8.0.</param>
/// <param name="Cluster">The cluster with production's data. After its end, it stays here until its successor can be restored.</param>
/// <param name="Ended">The clusters that must take no more writes.</param>
/// <param name="Promoted">Those of them that a promotion has ended, which also stops their standbys.</param>
/// <param name="KeyId">The key of the node that has written this object; empty for a command.</param>
internal sealed record Production(long Number, string Cluster, IReadOnlyList<string> Ended, IReadOnlyList<string> Promoted, string KeyId)
{
    private const string Prefix = "production/";

    /// <summary>A writer that has read one of these objects must find the next number taken.</summary>
    private const int KeptObjects = 100;

    public static Production None { get; } = new(0, "", [], [], "");

    [JsonIgnore]
    public bool IsKnown => Number > 0;

    [JsonIgnore]
    public bool AwaitsSuccessor => Ended.Contains(Cluster);

    public static async Task<Production> ReadAsync(IObjectStore store, CancellationToken cancellation) =>
        (await store.ListAsync(Prefix, cancellation).LastOrDefaultAsync(cancellation)).Name is { } newest
            ? await store.RequireJsonAsync<Production>(newest, cancellation)
            : None;

    /// <summary>Applies a change to the newest record, also if another writer comes first.</summary>
    /// <param name="store">The archive.</param>
    /// <param name="change">Returns null for a record that needs no change, which must include its own result.</param>
    /// <param name="cancellation">Ends the work.</param>
    public static async Task<Production> ChangeAsync(
        IObjectStore store, Func<Production, Production?> change, CancellationToken cancellation)
    {
        var current = await ReadAsync(store, cancellation);
        while (change(current) is { } next)
        {
            var name = Prefix + HistoryStore.NameOf(current.Number + 1);
            await store.CreateJsonAsync(name, next with { Number = current.Number + 1 }, cancellation);
            current = await store.RequireJsonAsync<Production>(name, cancellation);
        }

        return current;
    }

    public async Task DeleteEarlierAsync(IObjectStore store, CancellationToken cancellation)
    {
        var listed = await store.ListAsync(Prefix, cancellation).ToListAsync(cancellation);
        foreach (var old in listed.Where(each => HistoryStore.IndexOf(each) <= Number - KeptObjects))
        {
            await store.DeleteAsync(old.Name, cancellation);
        }
    }

    public bool IsOrWas(string cluster) => cluster == Cluster || Ended.Contains(cluster);

    public bool HasSuperseded(string cluster) => cluster != Cluster && Ended.Contains(cluster);
}

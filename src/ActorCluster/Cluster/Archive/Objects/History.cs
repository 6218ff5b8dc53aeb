using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Objects;

/// <summary>
/// The log of one Raft group in the archive. A restore or a rebuild founds another group, so it never writes into an existing history.
/// No object is ever replaced.
/// <code>
/// production/NUMBER                             <see cref="Production"/>
/// histories/CLUSTER/SPACE-ID/KEY-ID             this record, once for each key
/// CLUSTER/SPACE-ID/log/FIRST-INDEX              <see cref="LogObject"/>
///                  bases/INDEX-…                <see cref="BaseName"/>
///                  chunks/RANDOM                the content of the bases
///                  erasures/LAST-INDEX          hashes of erased streams
///                  deletions/FIRST-LAST-TIME    <see cref="Deletion"/>
///                  resets/INDEX-TIME            <see cref="ClockReset"/>
///                  ended                        when the space was deleted or replaced
///                  resumed                      when a cluster that is not production first ran without a pause
///                  handover/NUMBER              the steps of the cluster's handover to its successor
/// handover/NUMBER                               those by which the first instance gets an empty archive
/// </code>
/// </summary>
/// <param name="Cluster">The ID of the default space's history, which is the cluster's ID.</param>
/// <param name="Id">The group's ID.</param>
/// <param name="Space">The space's name.</param>
/// <param name="FirstIndex">The first slot of the log.</param>
/// <param name="OpenedUnixMs">The log's time at that entry.</param>
/// <param name="Ancestors">The histories from which the state was restored, oldest first.</param>
internal sealed record History(string Cluster, string Id, string Space, long FirstIndex, long OpenedUnixMs, IReadOnlyList<string> Ancestors)
{
    public const string Registry = "histories/";

    [JsonIgnore]
    public bool IsDefault => Id == Cluster;

    [JsonIgnore]
    public string Name => $"{Registry}{Cluster}/{Space}-{Id}/";

    public static string IdOf(ulong group) => $"{group:x16}";

    /// <summary>Lists the histories of one cluster or of all, oldest first.</summary>
    /// <param name="store">The archive.</param>
    /// <param name="cluster">Empty for all.</param>
    /// <param name="cancellation">Ends the listing.</param>
    /// <param name="isWanted">Chooses by ID, before a history is read.</param>
    /// <param name="skip">Gets the cluster of each history that cannot be read, and the cause. Without it, the listing fails.</param>
    public static async Task<List<History>> ListAsync(
        IObjectStore store, string cluster, CancellationToken cancellation, Func<string, bool>? isWanted = null,
        Action<string, Exception>? skip = null)
    {
        List<History> found = [];
        var names = await store.ListAsync(Registry + cluster, cancellation).Select(each => each.Name).ToListAsync(cancellation);
        foreach (var copies in names.GroupBy(IdIn).Where(each => isWanted?.Invoke(each.Key) != false))
        {
            try
            {
                found.Add(await ReadAnyAsync(store, [.. copies], cancellation));
            }
            catch (Exception cause) when (skip is not null && IsUnreadable(cause))
            {
                skip(ClusterIn(copies.First()), cause);
            }
        }

        return [.. found.OrderBy(history => history.OpenedUnixMs)];
    }

    /// <summary>Lists the IDs of all histories by cluster. That reads no object, so it needs no key.</summary>
    public static async Task<ILookup<string, string>> ListIdsAsync(IObjectStore store, CancellationToken cancellation) =>
        (await store.ListAsync(Registry, cancellation).Select(each => each.Name).ToListAsync(cancellation)).ToLookup(ClusterIn, IdIn);

    /// <summary>Whether an object is at fault, and not the connection to the store.</summary>
    public static bool IsUnreadable(Exception cause) =>
        cause is ObjectStoreException { Fault: not ObjectStoreFault.Unavailable } or FormatException or JsonException;

    /// <summary>A history outlives its keys, so each key gets a copy of this record.</summary>
    public Task RegisterAsync(IObjectStore store, string keyId, CancellationToken cancellation) =>
        store.CreateJsonAsync(Name + keyId, this, cancellation);

    private static string ClusterIn(string name) => name.Split('/')[1];

    private static string IdIn(string name) => name.Split('/')[^2].Split('-')[^1];

    private static async Task<History> ReadAnyAsync(IObjectStore store, string[] copies, CancellationToken cancellation)
    {
        try
        {
            return await store.RequireJsonAsync<History>(copies[0], cancellation);
        }
        catch (ObjectStoreException cause) when (cause.Fault == ObjectStoreFault.WrongKey && copies.Length > 1)
        {
            return await ReadAnyAsync(store, copies[1..], cancellation);
        }
    }
}

/// <summary>An operation that removes data. The rules may have rejected it.</summary>
internal sealed record Deletion(long Index, long UnixMs, string Operation);

/// <summary>An entry that has set the log's clock back.</summary>
internal sealed record ClockReset(long Index, long ToUnixMs);

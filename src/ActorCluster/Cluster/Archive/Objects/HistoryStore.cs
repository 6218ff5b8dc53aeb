using System.Globalization;
using System.Runtime.CompilerServices;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Objects;

/// <summary>Names, lists and reads the objects of one <see cref="History"/>.</summary>
internal sealed class HistoryStore(IObjectStore store, History history)
{
    private const int ReadAheadBytes = 16 << 20;
    private const int ReadAheadObjects = 16;

    public IObjectStore Store => store;

    public History History => history;

    public string Prefix { get; } = $"{history.Cluster}/{history.Space}-{history.Id}/";

    public string Log => Prefix + "log/";

    public string Bases => Prefix + "bases/";

    public string Chunks => Prefix + "chunks/";

    public string Erasures => Prefix + "erasures/";

    public string Deletions => Prefix + "deletions/";

    public string Resets => Prefix + "resets/";

    public string Ended => Prefix + "ended";

    public string Resumed => Prefix + "resumed";

    /// <summary>Names of this form sort by their numbers.</summary>
    public static string NameOf(params IEnumerable<long> numbers) =>
        string.Join('-', numbers.Select(number => number.ToString("D19", CultureInfo.InvariantCulture)));

    public static long[] NumbersIn(string name) => Array.ConvertAll(
        name.Split('/')[^1].Split('-'),
        part => long.TryParse(part, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"{name} does not belong in the archive: remove it"));

    public static long IndexOf(StoredObject stored) => NumbersIn(stored.Name)[0];

    public ValueTask<List<StoredObject>> ListAsync(string prefix, CancellationToken cancellation) =>
        store.ListAsync(prefix, cancellation).ToListAsync(cancellation);

    /// <summary>Oldest first.</summary>
    public async Task<List<BaseName>> ListBasesAsync(CancellationToken cancellation) =>
        (await ListAsync(Bases, cancellation)).ConvertAll(each => BaseName.Parse(each.Name));

    /// <summary>Whether the space is gone, and at most its erasures are left.</summary>
    public async Task<bool> HasExpiredAsync(CancellationToken cancellation) =>
        await ListAsync(Ended, cancellation) is [_, ..] && await ListAsync(Bases, cancellation) is [];

    public async Task<BaseManifest> ReadManifestAsync(BaseName name, CancellationToken cancellation) =>
        BaseManifest.Decode(await store.RequireAsync(Bases + name, cancellation));

    public async Task<LogObject?> FindAsync(long slot, CancellationToken cancellation) =>
        await store.GetAsync(Log + NameOf(slot), cancellation) is { } bytes ? LogObject.Decode(Log + NameOf(slot), bytes) : null;

    public async Task<LogObject> ReadAsync(long slot, CancellationToken cancellation) =>
        await FindAsync(slot, cancellation) ?? throw store.Missing(Log + NameOf(slot));

    /// <summary>Returns the object that is in the slot afterwards. It has entries only if it was there before.</summary>
    public async Task<LogObject> AppendAsync(LogObject next, CancellationToken cancellation)
    {
        var (bytes, header) = next.Encode();
        return await store.CreateAsync(Log + NameOf(next.First), bytes, cancellation) ? header : await ReadAsync(next.First, cancellation);
    }

    /// <summary>
    /// Finds the chain's last object. A week has 300,000 objects, so the search begins near a known index: for 123456 it lists the slots
    /// 123xxx, then 12xxxx, and so on. Without an index, it lists all.
    /// </summary>
    public async Task<LogObject> FindEndAsync(long? near, CancellationToken cancellation)
    {
        const int firstDigits = 3;
        var prefix = near is { } index ? NameOf(index)[..^firstDigits] : "";
        var last = await store.ListAsync(Log + prefix, cancellation).LastOrDefaultAsync(cancellation);
        while (last.Name is null && prefix.Length > 0)
        {
            prefix = prefix.All(digit => digit == '0') ? "" : prefix[..^1];
            last = await store.ListAsync(Log + prefix, cancellation).LastOrDefaultAsync(cancellation);
        }

        var end = last.Name is null ? LogObject.Before(history) : await ReadAsync(IndexOf(last), cancellation);
        while (end.Kind != LogObjectKind.Seal && await FindAsync(end.Last + 1, cancellation) is { } next)
        {
            end = next;
        }

        return end;
    }

    /// <summary>Reads and checks the chain, from the object that has an index to the last of the listed ones.</summary>
    public async IAsyncEnumerable<LogObject> ChainAsync(
        List<StoredObject> listed, long index, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var next = Math.Max(0, listed.FindLastIndex(each => IndexOf(each) <= index));
        Queue<(long Bytes, Task<LogObject> Read)> ahead = [];
        LogObject? previous = null;
        while (next < listed.Count || ahead.Count > 0)
        {
            for (; next < listed.Count && ahead.Count < ReadAheadObjects && ahead.Sum(each => each.Bytes) < ReadAheadBytes; next++)
            {
                ahead.Enqueue((listed[next].Bytes, ReadAsync(IndexOf(listed[next]), cancellation)));
            }

            var current = await ahead.Dequeue().Read;

            // A listing can miss an object that was created while it ran.
            while (previous is not null && previous.Last + 1 < current.First)
            {
                previous = Linked(previous, await ReadAsync(previous.Last + 1, cancellation));
                yield return previous;
            }

            previous = Linked(previous, current);
            yield return previous;
        }
    }

    /// <summary>Returns an object after checking that it follows another one.</summary>
    public LogObject Linked(LogObject? previous, LogObject next) => previous is null || next.PreviousHash == previous.Hash
        ? next
        : throw new IOException($"{Log}{NameOf(next.First)} does not continue the object before it: one of them was replaced");

    /// <summary>Reads the erasures after an entry. The objects name their predecessors, so none can be missing unnoticed.</summary>
    public async Task<List<ErasedStream>> ReadErasuresAsync(long after, LogObject end, CancellationToken cancellation)
    {
        List<ErasedStream> erased = [];
        var newest = (await ListAsync(Erasures, cancellation)).Select(IndexOf).Append(end.LastErasure).Max();
        while (newest > after)
        {
            var page = await store.RequireJsonAsync<ErasurePage>(Erasures + NameOf(newest), cancellation);
            erased.AddRange(page.Streams.Where(stream => stream.Index > after));
            newest = page.Previous;
        }

        return erased;
    }
}

/// <summary>All erasures after those of the page <paramref name="Previous"/>, which is 0 for the first.</summary>
internal sealed record ErasurePage(long Previous, IReadOnlyList<ErasedStream> Streams);

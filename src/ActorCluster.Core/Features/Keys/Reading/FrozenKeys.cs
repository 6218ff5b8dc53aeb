using System.Runtime.InteropServices;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>Runs a function on the keys as they are now, off the applying thread.</summary>
/// <param name="Read">The keys are valid until it returns; if it returns a disposable result, until that disposes them.</param>
internal sealed record FrozenKeysQuery(Func<FrozenKeys, QueryResult> Read) : KvQuery;

/// <summary>The keys and their changes at one revision. Any thread may read them.</summary>
internal sealed record FrozenKeys(IStoreSnapshot Rows, KeyReader Reader, ChangeView Recent) : QueryResult, IDisposable
{
    /// <summary>A range with fewer versions finds its changes through the indexes.</summary>
    private const int FewVersions = 64;

    public Revision Revision => Reader.Revision;

    public Revision Compacted => Reader.Compacted;

    /// <summary>The first revision whose changes can be read.</summary>
    public Revision Oldest => Recent.Oldest < Compacted ? Recent.Oldest : Compacted;

    /// <summary>
    /// The changes of a range, oldest first. Changes of other keys may be among them, without their values, so that the caller can limit
    /// its work.
    /// </summary>
    /// <param name="keys">The range.</param>
    /// <param name="from">The first revision; not before <see cref="Oldest"/>.</param>
    /// <param name="withPrevious">Whether the replaced versions are wanted. Compacted ones may be missing.</param>
    public IEnumerable<KeyChange> Changes(KeyRange keys, Revision from, bool withPrevious = false)
    {
        if (from >= Recent.Oldest && (!withPrevious || from < Compacted))
        {
            return MemoryMarshal.ToEnumerable(Recent.Changes[ChangeView.PlaceOf(Recent.Changes.Span, from)..]);
        }

        return (FromIndexes(keys, from) ?? Rows.ScanChanges(new(from, 0), Revision, keys)).Select(change =>
        {
            var current = change.Version.Pair;
            var isWanted = withPrevious && current.ModRevision > Compacted && keys.Contains(current.Key.Span);
            return new KeyChange(current, isWanted && change.Previous is { } previous ? ChangeAt(previous).Version.Pair : null);
        });
    }

    /// <summary>For a slow client, which must not keep the recent changes in memory.</summary>
    public FrozenKeys WithoutRecent() => this with { Recent = Recent with { Changes = default, Oldest = Revision.Next } };

    public void Dispose() => Rows.Dispose();

    private IEnumerable<ChangeRow>? FromIndexes(KeyRange keys, Revision from)
    {
        var versions = Rows.ScanLive(keys).Concat(Rows.ScanPast(keys, new(from, 0))).Take(FewVersions).ToList();
        return versions.Count == FewVersions
            ? null
            : versions.Select(version => version.Position).Where(position => position.Revision >= from)
                .OrderBy(position => (position.Revision, position.Place)).Select(ChangeAt);
    }

    private ChangeRow ChangeAt(ChangePosition position) =>
        Rows.FindChange(position) ?? throw new IOException($"the store lacks a change of revision {position.Revision}");
}

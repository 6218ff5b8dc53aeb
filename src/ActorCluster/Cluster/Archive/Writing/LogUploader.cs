using ActorCluster.Archive.Objects;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.Storage;

namespace ActorCluster.Archive.Writing;

/// <summary>
/// Appends a member's committed entries to its history. It needs no lease: committed entries agree, so a writer that loses a slot checks
/// the winner's object and goes on after it. Invariants:
/// <list type="number">
/// <item>A writer only tries the slot after an object that it has created or read.</item>
/// <item>Erasures and deletions are stored before the object that covers their entries.</item>
/// </list>
/// </summary>
internal sealed class LogUploader(HistoryStore history, IArchiveSource source, OperationCatalog operations)
{
    private const int ErasuresInPage = 5000;

    /// <summary>The chain's last known object, without its entries; null before the first upload.</summary>
    public LogObject? End { get; private set; }

    /// <summary>Uploads the entries that are applied now, or stops at a seal.</summary>
    /// <param name="keyId">Names the store's current key.</param>
    /// <param name="advanced">Called with each new end, and the weight of the entries that this writer has added.</param>
    /// <param name="cancellation">Ends the upload.</param>
    public async Task UploadAsync(string keyId, Action<LogObject, long> advanced, CancellationToken cancellation)
    {
        var live = await source.InspectAsync(LiveState.Of);
        if (End is null)
        {
            await history.History.RegisterAsync(history.Store, keyId, cancellation);
            End = await AdoptAsync(await history.FindEndAsync(live.Index, cancellation), cancellation);
            advanced(End, 0);
        }

        while (End.Kind != LogObjectKind.Seal && End.Last < live.Index)
        {
            var next = await PrepareAsync(End, live, cancellation);
            End = await AdoptAsync(await history.AppendAsync(next, cancellation), cancellation);
            advanced(End, next.Entries.Sum(entry => entry.Weight));
        }
    }

    private async Task<LogObject> PrepareAsync(LogObject end, LiveState live, CancellationToken cancellation)
    {
        var entries = await source.ReadAsync(end.Last, live.Index, cancellation);
        end = end with
        {
            ClockUnixMs = live.ClockUnixMs,
            LastErasure = await UploadErasuresAsync(end.LastErasure, cancellation),
            DamagedThrough = Math.Max(end.DamagedThrough, live.DamagedThrough),
        };
        if (entries is null)
        {
            // A history that begins late, as in a new location, has lost nothing.
            var gapUnixMs = end.Last < history.History.FirstIndex ? 0 : live.ClockUnixMs;
            return end.Next(LogObjectKind.Gap, live.Index) with { MissingThrough = live.Index, GapUnixMs = gapUnixMs };
        }

        await UploadDeletionsAsync(entries, cancellation);
        var last = entries[^1].Index.Value;
        return end.Next(LogObjectKind.Entries, last) with
        {
            Entries = entries,
            LastCommand = entries.LastOrDefault(entry => entry.Kind == EntryKind.Command)?.Index.Value ?? end.LastCommand,
            Positions = last == live.Index ? live.Positions : null,
        };
    }

    private async Task<long> UploadErasuresAsync(long previous, CancellationToken cancellation)
    {
        while (true)
        {
            var after = Math.Max(previous, history.History.FirstIndex);
            var streams = await source.InspectAsync(state => ErasureLog.After(state.Store, after, ErasuresInPage));
            if (streams is not [.., var last])
            {
                return previous;
            }

            var name = history.Erasures + HistoryStore.NameOf(last.Index);
            await history.Store.CreateJsonAsync(name, new ErasurePage(previous, streams), cancellation);
            previous = last.Index;
            if (streams.Count < ErasuresInPage)
            {
                return previous;
            }
        }
    }

    private async Task UploadDeletionsAsync(IReadOnlyList<Entry> entries, CancellationToken cancellation)
    {
        var scan = new EntryScan(operations, withSingleKeys: false);
        scan.Add(entries);
        if (scan.Deletions is [var first, ..])
        {
            var name = history.Deletions + HistoryStore.NameOf(first.Index, scan.Deletions[^1].Index, first.UnixMs);
            await history.Store.CreateJsonAsync(name, scan.Deletions, cancellation);
        }

        foreach (var reset in scan.Resets)
        {
            await history.Store.CreateJsonAsync(history.Resets + HistoryStore.NameOf(reset.Index, reset.ToUnixMs), reset, cancellation);
        }
    }

    /// <summary>A cluster that was started from copied disks has the same ID as its original, but other entries.</summary>
    private async Task<LogObject> AdoptAsync(LogObject found, CancellationToken cancellation)
    {
        const string advice = "If this cluster or another one runs on copied or older disks, give each a new actorcluster.archive.location";
        if (found.Kind != LogObjectKind.Seal && found.Last > await source.InspectAsync(state => state.Entry.Index.Value))
        {
            throw new IOException($"the archive has entry {found.Last}, which this member has not applied. {advice}");
        }

        if (found.Entries is [.., var theirs] && await source.ReadAsync(found.Last - 1, found.Last, cancellation) is [var ours]
            && (ours.Id != theirs.Id || !ours.Payload.Span.SequenceEqual(theirs.Payload.Span)))
        {
            throw new IOException($"entry {found.Last} in the archive differs from this member's. {advice}");
        }

        return found with { Entries = [] };
    }

    private sealed record LiveState(long Index, long ClockUnixMs, long Positions, long DamagedThrough)
    {
        public static LiveState Of(RuleContext state)
        {
            var index = state.Entry.Index.Value;
            var losses = state.Get<EventStore>().Archive.Losses;
            return new(index, state.NowUnixMs, StateDigest.OfPositions(state), losses.DamagedThrough(index));
        }
    }
}

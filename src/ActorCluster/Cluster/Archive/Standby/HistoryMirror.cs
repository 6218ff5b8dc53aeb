using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Writing;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>Keeps a history's newest base and the log after it in a local store, which is an archive of its own.</summary>
internal sealed class HistoryMirror(HistoryStore remote, HistoryStore local)
{
    private BaseName? _base;

    /// <summary>The newest slot that a survey has seen. If the chain stops before it, an object is missing.</summary>
    private long _lastListed;

    public History History => remote.History;

    /// <summary>The last copied object; null before the first survey.</summary>
    public LogObject? End { get; private set; }

    /// <summary>Copies the next objects. That takes one request if there are none.</summary>
    /// <param name="surveys">Whether to list the history too, which finds a newer base and a missing object.</param>
    /// <param name="cancellation">Ends the copying.</param>
    public async Task FollowAsync(bool surveys, CancellationToken cancellation)
    {
        if (surveys || _base is null || End!.MissingThrough > _base.Index)
        {
            await SurveyAsync(cancellation);
        }

        await CopyLogAsync(cancellation);
        if (End!.First < _lastListed)
        {
            throw remote.Store.Missing(remote.Log + HistoryStore.NameOf(End.Last + 1));
        }

        if (End.MissingThrough > _base!.Index)
        {
            throw new IOException($"the archive has a gap up to entry {End.MissingThrough}, and no base after it yet");
        }
    }

    private async Task SurveyAsync(CancellationToken cancellation)
    {
        var listed = await HistoryReader.OpenAsync(remote, cancellation);
        var newest = listed.Bases.LastOrDefault() ?? throw new IOException("the archive has no base yet");
        if (newest != _base)
        {
            await CopyAllAsync(History.Name, cancellation);
            var present = (await local.ListAsync(local.Chunks, cancellation)).Select(each => each.Name);
            var manifest = await remote.ReadManifestAsync(newest, cancellation);
            foreach (var name in manifest.Chunks.Select(chunk => remote.Chunks + chunk.Name).Except(present))
            {
                await CopyAsync(name, cancellation);
            }

            await CopyAsync(remote.Bases + newest, cancellation);
            if (End is null || End.Last < newest.Index)
            {
                var slots = listed.Log.ConvertAll(HistoryStore.IndexOf);
                var slot = slots.LastOrDefault(first => first <= newest.Index, newest.Index + 1);
                await KeepAsync(await remote.ReadAsync(slot, cancellation), cancellation);
            }

            await Retention.PruneAsync(local, End!.Last, long.MaxValue, cancellation);
            _base = newest;
        }

        await CopyAllAsync(remote.Resets, cancellation);
        _lastListed = listed.End.First;
    }

    private async Task CopyLogAsync(CancellationToken cancellation)
    {
        while (End!.Kind != LogObjectKind.Seal && await remote.FindAsync(End.Last + 1, cancellation) is { } next)
        {
            await KeepAsync(remote.Linked(End, next), cancellation);
        }
    }

    private async Task KeepAsync(LogObject next, CancellationToken cancellation)
    {
        for (var page = next.LastErasure; page >= next.First;)
        {
            var name = remote.Erasures + HistoryStore.NameOf(page);
            await CopyAsync(name, cancellation);
            page = (await local.Store.RequireJsonAsync<ErasurePage>(name, cancellation)).Previous;
        }

        End = await local.AppendAsync(next, cancellation) with { Entries = [] };
    }

    /// <summary>Passes over the copies of a history's record that a retired key has encrypted.</summary>
    private async Task CopyAllAsync(string prefix, CancellationToken cancellation)
    {
        foreach (var each in await remote.ListAsync(prefix, cancellation))
        {
            if (await remote.Store.FindIntactAsync(each.Name, cancellation) is { } content)
            {
                await local.Store.CreateAsync(each.Name, content, cancellation);
            }
        }
    }

    private async Task CopyAsync(string name, CancellationToken cancellation) =>
        await local.Store.CreateAsync(name, await remote.Store.RequireAsync(name, cancellation), cancellation);
}

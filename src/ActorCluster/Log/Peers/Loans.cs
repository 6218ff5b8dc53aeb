using System.Collections.Concurrent;

namespace ActorCluster.Peers;

/// <summary>The files that other members read piece by piece. A file is closed once it has not been asked for in a minute.</summary>
internal sealed class Loans<TKey, TFile>(TimeProvider time) : IDisposable
    where TKey : notnull
    where TFile : class, IDisposable
{
    private readonly TimeSpan _abandonedAfter = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<TKey, (TFile File, ITimer Timer)> _open = [];

    public TFile Add(TKey key, TFile file)
    {
        Close(key);
        _open[key] = (file, time.CreateTimer(_ => Close(key), null, _abandonedAfter, Timeout.InfiniteTimeSpan));
        return file;
    }

    public TFile? Find(TKey key) =>
        _open.TryGetValue(key, out var loan) && loan.Timer.Change(_abandonedAfter, Timeout.InfiniteTimeSpan) ? loan.File : null;

    public void Close(TKey key)
    {
        if (_open.TryRemove(key, out var loan))
        {
            loan.Timer.Dispose();
            loan.File.Dispose();
        }
    }

    public void Dispose() => _open.Keys.ToList().ForEach(Close);
}

using ActorCluster.Core.Keys;

namespace ActorCluster.Core.Kv;

/// <summary>
/// The watches that have read everything. Each is filed under the prefix that all its keys share, so a change costs one look-up for each
/// length of a prefix, however many watches there are. A watch leaves with its first change and comes back once it has read all.
/// </summary>
internal sealed class IdleWatches<T>
    where T : WatchCursor
{
    private readonly Dictionary<int, Dictionary<ReadOnlyMemory<byte>, HashSet<T>>> _byLength = [];

    /// <summary>The newest view.</summary>
    public ChangeView View { get; private set; } = ChangeView.Empty;

    /// <summary>Takes a watch, unless it has more to read.</summary>
    public bool TryAdd(T watch)
    {
        if (watch.Next <= View.Revision)
        {
            return false;
        }

        var prefix = PrefixOf(watch.Keys);
        if (!_byLength.TryGetValue(prefix.Length, out var byPrefix))
        {
            _byLength[prefix.Length] = byPrefix = new(KeyBytes.Comparer);
        }

        if (!byPrefix.TryGetValue(prefix, out var watches))
        {
            byPrefix[prefix] = watches = [];
        }

        watches.Add(watch);
        return true;
    }

    /// <summary>Takes a watch out and moves it past the revisions that had nothing for it. False if it was not idle.</summary>
    public bool Remove(T watch) => Remove(watch, View.Revision.Next);

    /// <summary>Goes on to a later view.</summary>
    /// <returns>The watches that have something to read now. They are not idle any more.</returns>
    public List<T> Advance(ChangeView view)
    {
        var first = View.Revision.Next;
        View = view;
        List<T> woken = [];
        if (first < view.Oldest)
        {
            woken.AddRange(_byLength.Values.SelectMany(byPrefix => byPrefix.Values).SelectMany(watches => watches));
            woken.ForEach(watch => Remove(watch, first));
        }

        foreach (var change in _byLength.Count == 0 ? [] : view.From(first))
        {
            var before = woken.Count;
            Find(change, woken);
            for (var i = before; i < woken.Count; i++)
            {
                Remove(woken[i], change.Revision);
            }
        }

        return woken;
    }

    /// <summary>["ab", "ac") gives "ab", and ["ab", "ax") gives "a".</summary>
    private static ReadOnlyMemory<byte> PrefixOf(KeyRange keys)
    {
        if (keys.IsSingle || keys.IsOpenEnded)
        {
            return keys.IsSingle ? keys.Key : default;
        }

        var shared = keys.Key.Span.CommonPrefixLength(keys.End.Span);
        var endsNext = shared < keys.Key.Length && shared == keys.End.Length - 1 && keys.End.Span[shared] == keys.Key.Span[shared] + 1;
        return keys.Key[..(endsNext ? shared + 1 : shared)];
    }

    private void Find(KeyChange change, List<T> found)
    {
        var key = change.Current.Key;
        foreach (var (length, byPrefix) in _byLength)
        {
            if (length > key.Length || !byPrefix.TryGetValue(key[..length], out var watches))
            {
                continue;
            }

            foreach (var watch in watches)
            {
                if (watch.Wants(change))
                {
                    found.Add(watch);
                }
            }
        }
    }

    private bool Remove(T watch, Revision next)
    {
        var prefix = PrefixOf(watch.Keys);
        if (!_byLength.TryGetValue(prefix.Length, out var byPrefix) || !byPrefix.TryGetValue(prefix, out var all) || !all.Remove(watch))
        {
            return false;
        }

        if (all.Count == 0 && byPrefix.Remove(prefix) && byPrefix.Count == 0)
        {
            _byLength.Remove(prefix.Length);
        }

        watch.SkipTo(next);
        return true;
    }
}

using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>
/// The newest versions of recently used keys. A deletion says that its key has been absent since its revision. When the young generation
/// has half of the budget, the old one is dropped. Safe for use by many threads at once.
/// </summary>
internal sealed class HotKeys
{
    /// <summary>A dictionary's slot, with its spare capacity.</summary>
    private const int SlotBytes = 100;

    private readonly Lock _gate = new();

    /// <summary>The last write to the keys of each hash, which tells whether a reader's snapshot is outdated.</summary>
    private readonly Revision[] _writtenAt = new Revision[256];
    private Dictionary<HashedKey, KeyVersion> _young = [];
    private Dictionary<HashedKey, KeyVersion> _old = [];
    private long _youngBytes;

    public long MaxBytes { get; set; } = 4 << 20;

    public long Bytes => _youngBytes + (_old.Count > 0 ? MaxBytes / 2 : 0);

    /// <param name="key">The key.</param>
    /// <param name="promotes">Whether the key stays longer. A scan must not displace hot keys.</param>
    public KeyVersion? Find(ReadOnlyMemory<byte> key, bool promotes)
    {
        var hashed = new HashedKey(key);
        lock (_gate)
        {
            if (_young.TryGetValue(hashed, out var found))
            {
                return found;
            }

            if (!_old.TryGetValue(hashed, out found))
            {
                return null;
            }

            if (promotes)
            {
                Add(hashed with { Bytes = found.Key }, found);
            }

            return found;
        }
    }

    public void Written(in KeyVersion version)
    {
        var hashed = new HashedKey(version.Key);
        lock (_gate)
        {
            _writtenAt[(byte)hashed.Hash] = version.Pair.ModRevision;
            Add(hashed, version);
        }
    }

    /// <summary>Takes a version that was the newest at a revision, unless its key may have changed since.</summary>
    public void Offer(in KeyVersion version, Revision at)
    {
        var hashed = new HashedKey(version.Key);
        lock (_gate)
        {
            if (_writtenAt[(byte)hashed.Hash] <= at)
            {
                Add(hashed, version);
            }
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            _young = [];
            _old = [];
            _youngBytes = 0;
        }
    }

    private void Add(HashedKey key, in KeyVersion version)
    {
        if (_young.Remove(key, out var replaced))
        {
            _youngBytes -= replaced.Pair.Bytes + SlotBytes;
        }

        _young.Add(key, version);
        _youngBytes += version.Pair.Bytes + SlotBytes;
        if (_youngBytes > MaxBytes / 2)
        {
            _old.Clear();
            (_young, _old, _youngBytes) = (_old, _young, 0);
        }
    }

    private readonly record struct HashedKey(ReadOnlyMemory<byte> Bytes)
    {
        public int Hash { get; } = KeyBytes.Comparer.GetHashCode(Bytes);

        public bool Equals(HashedKey other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

        public override int GetHashCode() => Hash;
    }
}

using ActorCluster.Journal.Segments;

namespace ActorCluster.Tests.Journal;

/// <summary>
/// A journal's files in memory, each with the bytes in the system's cache and those on the disk. A power failure keeps any of the sectors
/// that were written since the last flush, in any order. A failed flush forgets some without clearing the cache, as Linux does.
/// </summary>
internal sealed class SeededJournalFolder(string path) : IJournalFolder
{
    private const int SectorBytes = 512;

    private readonly SortedDictionary<string, SeededFile> _files = new(StringComparer.Ordinal);

    public string Path => path;

    /// <summary>So many changes succeed, and then all fail; null if none fails.</summary>
    public int? ChangesUntilFailure { get; set; }

    /// <summary>A planted bug: flushes of segments do nothing.</summary>
    public bool SkipsFlushes { get; set; }

    /// <summary>The file that another program has open, on Windows.</summary>
    public string? Held { get; set; }

    public long BytesWritten { get; private set; }

    public int Flushes { get; private set; }

    public IReadOnlyList<string> Names() => [.. _files.Keys.Where(name => name != JournalMark.Name)];

    public Stream? Read(string name) => _files.GetValueOrDefault(name) switch
    {
        null => null,
        { BadPosition: { } bad } => new BadPageStream(BytesOf(name), bad),
        var file => new MemoryStream(file.Cached.GetBuffer(), 0, (int)file.Cached.Length, false),
    };

    /// <summary>Reads of one page fail, until the file is deleted or truncated before it.</summary>
    public void MakeUnreadable(string name, long position) => _files[name].BadPosition = position;

    public byte[] BytesOf(string name) => _files[name].Cached.ToArray();

    public IJournalFile Open(string name)
    {
        Count();
        return _files.TryGetValue(name, out var file) ? file : _files[name] = new(this, isSegment: name != JournalMark.Name);
    }

    public bool Rename(string from, string to)
    {
        Count();
        SharingViolation.ThrowIf(from == Held);
        return _files.Remove(from, out var file) && _files.TryAdd(to, file);
    }

    public void Delete(string name)
    {
        Count();
        SharingViolation.ThrowIf(name == Held);
        _files.Remove(name);
    }

    public void LosePower(Random random)
    {
        foreach (var file in _files.Values)
        {
            file.LosePower(random);
        }
    }

    /// <summary>Replaces a file, in the cache and on the disk.</summary>
    public void Set(string name, byte[] bytes)
    {
        var file = _files[name] = new(this, isSegment: name != JournalMark.Name);
        file.Cached.Write(bytes);
        file.Stored.Write(bytes);
    }

    /// <summary>Another folder, on whose disk is all that is in this one's cache.</summary>
    public SeededJournalFolder Copy()
    {
        var copy = new SeededJournalFolder(path);
        _files.Keys.ToList().ForEach(name => copy.Set(name, BytesOf(name)));
        return copy;
    }

    /// <summary>Flips a bit, clears a sector or makes it unreadable, or truncates or deletes a segment, and says which.</summary>
    public string Damage(Random random)
    {
        var name = Names()[random.Next(Names().Count)];
        var bytes = BytesOf(name);
        var at = random.Next(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        switch (bytes.Length == 0 ? 0 : random.Next(7))
        {
            case 0:
                _files.Remove(name);
                return $"{name} is deleted";
            case 1:
                Set(name, bytes[..at]);
                return $"{name} is truncated at {at}";
            case 2:
                Array.Clear(bytes, at, Math.Min(SectorBytes, bytes.Length - at));
                Set(name, bytes);
                return $"{name} has zeros at {at}";
            case 3:
                MakeUnreadable(name, at);
                return $"{name} is unreadable at {at}";
            default:
                bytes[at] ^= (byte)(1 << random.Next(8));
                Set(name, bytes);
                return $"{name} has a flipped bit at {at}";
        }
    }

    private void Count()
    {
        if (ChangesUntilFailure-- <= 0)
        {
            throw new IOException("the disk has failed");
        }
    }

    private sealed class SeededFile(SeededJournalFolder folder, bool isSegment) : IJournalFile
    {
        /// <summary>The sectors that have changed since the last flush.</summary>
        private readonly SortedSet<long> _dirty = [];

        public long? BadPosition { get; set; }

        public MemoryStream Cached { get; } = new();

        public MemoryStream Stored { get; } = new();

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            // A full disk takes a part of a segment's write.
            var taken = folder.ChangesUntilFailure <= 0 ? bytes[..(isSegment ? bytes.Length / 2 : 0)] : bytes;
            Cached.Position = position;
            Cached.Write(taken);
            Soil(position, position + taken.Length);
            folder.BytesWritten += taken.Length;
            folder.Count();
        }

        public void Truncate(long length)
        {
            folder.Count();
            Cached.SetLength(length);
            BadPosition = BadPosition < length ? BadPosition : null;
        }

        public void Flush()
        {
            if (folder.SkipsFlushes && isSegment)
            {
                return;
            }

            long[] sectors = [.. _dirty];
            _dirty.RemoveWhere(sector => (sector + Cached.Length) % 3 == 0);
            folder.Count();
            _dirty.Clear();
            folder.Flushes++;
            Store(sectors, Cached.Length);
        }

        public void LosePower(Random random)
        {
            var keptShare = random.Next(5);
            var (shortest, longest) = (Math.Min(Stored.Length, Cached.Length), Math.Max(Stored.Length, Cached.Length));
            var length = random.Next(2) == 0 ? Cached.Length : random.NextInt64(shortest, longest + 1);
            Store([.. _dirty.Where(_ => random.Next(4) < keptShare)], length);
            _dirty.Clear();
            Cached.SetLength(0);
            Stored.WriteTo(Cached);
        }

        public void Dispose()
        {
            // The content outlives its handles.
        }

        private void Soil(long from, long to)
        {
            for (var sector = from / SectorBytes; sector * SectorBytes < to; sector++)
            {
                _dirty.Add(sector);
            }
        }

        private void Store(long[] sectors, long length)
        {
            foreach (var position in sectors.Select(sector => sector * SectorBytes).Where(position => position < Cached.Length))
            {
                Stored.Position = position;
                Stored.Write(Cached.GetBuffer(), (int)position, (int)Math.Min(SectorBytes, Cached.Length - position));
            }

            Stored.SetLength(length);
        }
    }
}

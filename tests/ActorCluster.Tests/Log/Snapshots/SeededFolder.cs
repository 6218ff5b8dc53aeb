using ActorCluster.Snapshots;
using ActorCluster.Store;

namespace ActorCluster.Tests.Snapshots;

/// <summary>A node's folder of snapshots; outlives its processes. What was not flushed is gone after a crash, or a part of it.</summary>
/// <param name="name">Its name in the trace.</param>
internal sealed class SeededFolder(string name) : ISnapshotFolder
{
    private readonly SortedDictionary<string, SeededFile> _files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SeededFolder> _beside = new(StringComparer.Ordinal);

    public string Path => $"/seeded/{name}";

    /// <summary>So many writes go on as usual, and then one fails; below zero: none fails.</summary>
    public int WritesUntilFailure { get; set; } = -1;

    public IEntryFiles? Entries { get; set; }

    /// <summary>Reads a journal's file by its path; null if those files are in this folder.</summary>
    public Func<string, byte[]>? ReadSegment { get; set; }

    /// <summary>The file that another program has open, on Windows.</summary>
    public string? Held { get; set; }

    public bool IsFull { get; set; }

    public ISnapshotFolder Beside(string path, StoreFolder? stores) =>
        _beside.TryGetValue(path, out var folder) ? folder : _beside[path] = new($"{name}/{_beside.Count}");

    public IReadOnlyList<string> Names() => [.. _files.Keys];

    public Stream Open(string file) => _files.GetValueOrDefault(file) switch
    {
        null => throw new FileNotFoundException($"{file} is not there"),
        { BadPosition: { } bad } found => new Journal.BadPageStream(found.Content.ToArray(), bad),
        var found => new MemoryStream(found.Content.ToArray(), writable: false),
    };

    public void MakeUnreadable(string file, long position) => _files[file].BadPosition = position;

    public Stream Create(string file)
    {
        Strike();
        return _files[file] = new SeededFile(this);
    }

    public void Flush(Stream file) => ((SeededFile)file).Flushed = (int)file.Length;

    public void Rename(string from, string to)
    {
        _files[to] = _files[from];
        _files.Remove(from);
    }

    public void Link(SealedSegment segment, string file)
    {
        if (ReadSegment is null)
        {
            _files[file] = _files.GetValueOrDefault(segment.Path) ?? throw new FileNotFoundException($"{segment.Path} is not there");
            return;
        }

        var link = new SeededFile(this);
        link.Write(ReadSegment(segment.Path));
        Flush(link);
        _files[file] = link;
    }

    public void Delete(string file)
    {
        SharingViolation.ThrowIf(file == Held);
        _files.Remove(file);
    }

    /// <summary>Flips a bit of a file, makes a sector unreadable, truncates it or deletes it, and says which.</summary>
    public string Damage(string file, Random random)
    {
        var content = _files[file].Content;
        var at = random.Next((int)content.Length);
        switch (content.Length == 0 ? 0 : random.Next(4))
        {
            case 0:
                Delete(file);
                return "deleted";
            case 1:
                content.SetLength(_files[file].Flushed = at);
                return $"truncated at {at}";
            case 2 when file.EndsWith(EventFile.Suffix):
                MakeUnreadable(file, at);
                return $"unreadable at {at}";
            default:
                content.GetBuffer()[at] ^= (byte)(1 << random.Next(8));
                return $"a bit is flipped at {at}";
        }
    }

    /// <summary>Another folder, with what is in this one now.</summary>
    public SeededFolder Copy()
    {
        var copy = new SeededFolder(name);
        foreach (var (file, content) in _files)
        {
            content.Content.WriteTo(copy.Create(file));
            copy._files[file].Flushed = (int)content.Length;
        }

        return copy;
    }

    /// <summary>The process is gone: of what was not flushed some first bytes may be there.</summary>
    public void Crash(Random random)
    {
        foreach (var file in _files.Values)
        {
            file.Content.SetLength(file.Flushed + random.Next((int)file.Length - file.Flushed + 1));
            file.Flushed = (int)file.Length;
        }

        _beside.Values.ToList().ForEach(folder => folder.Crash(random));
        WritesUntilFailure = -1;
    }

    private void Strike()
    {
        if (IsFull || WritesUntilFailure == 0)
        {
            WritesUntilFailure = -1;
            throw new IOException("the disk is full");
        }

        WritesUntilFailure = Math.Max(-1, WritesUntilFailure - 1);
    }

    private sealed class SeededFile(SeededFolder folder) : Stream
    {
        public MemoryStream Content { get; } = new();

        public long? BadPosition { get; set; }

        public int Flushed { get; set; }

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => Content.Length;

        public override long Position
        {
            get => Content.Position;
            set => throw new NotSupportedException();
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count)
        {
            folder.Strike();
            Content.Write(buffer, offset, count);
        }
    }
}

using ActorCluster.Core.Raft;

namespace ActorCluster.Snapshots;

/// <summary>
/// Splits what a leader sends into the snapshot's file and its event files. The snapshot gets its name last, when all are on the disk.
/// </summary>
internal sealed class SnapshotReceiver(ISnapshotFolder folder, SnapshotInfo info, string purpose = "received") : IDisposable
{
    /// <summary>Skipped files are read for their hash, and the leader waits for the answer meanwhile.</summary>
    private const long MaxSkippedAtOnce = 256 << 20;

    private readonly SnapshotPart _part = new SnapshotFiles(folder).Receive(info.Id, purpose);
    private MemoryStream? _beginning = new();
    private SnapshotInfo _ownFile = info;
    private EventFilePart? _events;
    private int _completed;
    private int _lacking = -1;

    /// <summary>Bytes received or skipped.</summary>
    public long Length { get; private set; }

    /// <summary>Empty until the manifest has come.</summary>
    public IReadOnlyList<EventFile> EventFiles { get; private set; } = [];

    /// <summary>Is told the event files once the manifest has come, before anything is written.</summary>
    public Action<IReadOnlyList<EventFile>>? OnManifest { get; init; }

    /// <summary>The names of event files whose hashes earlier transfers have checked. This one adds to them.</summary>
    public HashSet<string> Checked { get; init; } = [];

    /// <summary>Stores what is new of a piece, and skips the next event files if they are here. It ignores a piece after a gap.</summary>
    /// <exception cref="IOException">The disk fails, or the bytes are damaged.</exception>
    public void Take(long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset <= Length && Length < offset + bytes.Length)
        {
            Append(bytes[(int)(Length - offset)..]);
            SkipKnownFiles();
        }
    }

    /// <summary>Whether all is whole; then it is on the disk.</summary>
    public bool Complete() => _completed == EventFiles.Count && _part.Complete(_ownFile);

    public void Dispose()
    {
        using (_part)
        {
            _events?.Dispose();
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        Length += bytes.Length;
        if (_beginning is not null)
        {
            _beginning.Position = _beginning.Length;
            _beginning.Write(bytes);
            if (EventManifest.Read(_beginning, folder) is not { } files)
            {
                return;
            }

            foreach (var file in files)
            {
                var fits = file.Length > 0 && file.Length < _ownFile.Size;
                _ownFile = fits ? _ownFile with { Size = _ownFile.Size - file.Length } : throw new IOException("its manifest is damaged");
            }

            bytes = _beginning.ToArray();
            (EventFiles, _beginning) = (files, null);
            OnManifest?.Invoke(files);
        }

        var own = (int)Math.Min(bytes.Length, _ownFile.Size - _part.Length);
        _part.Append(bytes[..own], _ownFile);
        AppendEvents(bytes[own..]);
    }

    private void SkipKnownFiles()
    {
        var end = Length + MaxSkippedAtOnce;
        while (_part.Length == _ownFile.Size && _completed < EventFiles.Count && _completed != _lacking && Length < end)
        {
            if (!IsHere(EventFiles[_completed]))
            {
                _lacking = _completed;
                return;
            }

            using var begun = _events;
            _events = null;
            Length += EventFiles[_completed++].Length - (begun?.Length ?? 0);
        }
    }

    private bool IsHere(EventFile file)
    {
        try
        {
            using var content = folder.Open(file.Name);
            return Checked.Contains(file.Name) ? content.Length == file.Length : file.Matches(content) && Checked.Add(file.Name);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Missing or unreadable: the leader's copy takes its place.
            return false;
        }
    }

    private void AppendEvents(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var expected = EventFiles[_completed];
            _events ??= new EventFilePart(folder, purpose, ContentHash.Like(expected));
            var taken = (int)Math.Min(bytes.Length, expected.Length - _events.Length);
            _events.Append(bytes[..taken]);
            bytes = bytes[taken..];
            if (_events.Length == expected.Length)
            {
                using var whole = _events;
                _events = null;
                if (whole.Complete(expected.StoreName).Name != expected.Name)
                {
                    throw new IOException($"{expected.Name} is damaged at the member that sends it");
                }

                Checked.Add(expected.Name);
                _completed++;
            }
        }
    }
}

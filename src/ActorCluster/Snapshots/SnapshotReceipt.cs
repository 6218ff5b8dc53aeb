using ActorCluster.Core.Raft;

namespace ActorCluster.Snapshots;

/// <summary>
/// Splits what a leader sends into the snapshot's file and its event files. The snapshot gets its name last, when all are on the disk.
/// </summary>
internal sealed class SnapshotReceipt(ISnapshotFolder folder, SnapshotInfo info) : IDisposable
{
    private readonly SnapshotPart _part = new SnapshotFiles(folder).Receive(info.Id);
    private MemoryStream? _beginning = new();
    private SnapshotInfo _ownFile = info;
    private EventFilePart? _events;
    private int _completed;

    /// <summary>Bytes received.</summary>
    public long Length { get; private set; }

    /// <summary>Empty until the manifest has come.</summary>
    public IReadOnlyList<EventFile> EventFiles { get; private set; } = [];

    /// <exception cref="IOException">The disk fails, or the bytes are damaged.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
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
        }

        var own = (int)Math.Min(bytes.Length, _ownFile.Size - _part.Length);
        _part.Append(bytes[..own], _ownFile);
        AppendEvents(bytes[own..]);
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

    private void AppendEvents(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var expected = EventFiles[_completed];
            _events ??= new EventFilePart(folder, "received");
            var taken = (int)Math.Min(bytes.Length, expected.Length - _events.Length);
            _events.Append(bytes[..taken]);
            bytes = bytes[taken..];
            if (_events.Length == expected.Length)
            {
                using var whole = _events;
                _events = null;
                if (whole.Complete().Name != expected.Name)
                {
                    throw new IOException($"{expected.Name} is damaged at the member that sends it");
                }

                _completed++;
            }
        }
    }
}

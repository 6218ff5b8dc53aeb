using System.Runtime.InteropServices;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// A file that tells the next process which calls were running when this one ended. Each call has a slot in it, because a file for each
/// makes a takeover three times slower. Nothing is flushed: a note only has to outlast the process. Thread-safe.
/// </summary>
internal sealed class CallNotes
{
    private const uint ForgetAfterSeconds = 24 * 60 * 60;

    private readonly Func<Stream> _open;
    private readonly TimeProvider _time;
    private readonly Action<Exception> _failed;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, uint> _ends = [];
    private readonly Dictionary<ulong, int> _inheritedSlots = [];
    private readonly Stack<int> _freeSlots = [];
    private Stream? _file;
    private int _slots;
    private bool _isClosed;

    /// <param name="open">Opens or creates the file, which is read now.</param>
    /// <param name="time">A note stays behind if another leader finishes its call, so notes expire.</param>
    /// <param name="failed">Is told of a file that cannot be read or written. Calls go on without it.</param>
    public CallNotes(Func<Stream> open, TimeProvider time, Action<Exception> failed)
    {
        _open = open;
        _time = time;
        _failed = failed;
        Use(Read);
    }

    /// <summary>How many calls were noted when the file was read.</summary>
    public int Inherited => _ends.Count;

    private uint NowUnixSeconds => (uint)_time.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>How many earlier processes have ended during this call.</summary>
    public uint EndsDuring(ulong call) => _ends.GetValueOrDefault(call);

    /// <returns>The slot, for one call of <see cref="Remove"/>.</returns>
    public int Add(ulong call)
    {
        lock (_gate)
        {
            var slot = _inheritedSlots.Remove(call, out var known) || _freeSlots.TryPop(out known) ? known : _slots++;
            Write(slot, new(call, EndsDuring(call) + 1, NowUnixSeconds));
            return slot;
        }
    }

    public void Remove(int slot)
    {
        lock (_gate)
        {
            Write(slot, default);
            _freeSlots.Push(slot);
        }
    }

    /// <summary>A call that ends later opens the file for that one write.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _file?.Dispose();
            _file = null;
        }
    }

    private void Read(Stream file)
    {
        var bytes = new byte[file.Length].AsSpan();
        foreach (var note in MemoryMarshal.Cast<byte, Note>(bytes[..file.Read(bytes)]))
        {
            var isRecent = Math.Abs((long)NowUnixSeconds - note.AtUnixSeconds) <= ForgetAfterSeconds;
            if (note.Processes > 0 && isRecent && _ends.TryAdd(note.Call, note.Processes))
            {
                _inheritedSlots[note.Call] = _slots++;
            }
            else
            {
                _freeSlots.Push(_slots++);
            }
        }
    }

    private void Write(int slot, Note note) => Use(file =>
    {
        var bytes = MemoryMarshal.AsBytes<Note>([note]);
        file.Position = (long)slot * bytes.Length;
        file.Write(bytes);
    });

    private void Use(Action<Stream> access)
    {
        try
        {
            access(_file ??= _open());
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _failed(cause);
        }

        if (_isClosed)
        {
            Close();
        }
    }

    /// <summary>A slot of 16 bytes, with the number of processes that have begun the call. Zeros are a free slot.</summary>
    private readonly record struct Note(ulong Call, uint Processes, uint AtUnixSeconds);
}

using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace ActorCluster.Core.Events;

/// <summary>
/// Message IDs in the order of their arrival, packed into blocks of bytes: for each a <see cref="Header"/>, the text, and any digest.
/// An entry is named by its position. Positions only grow, so an entry is gone if its position is below <see cref="First"/>.
/// </summary>
internal sealed class MessageIdQueue
{
    /// <summary>A position is the number of its block times this, plus its place in the block.</summary>
    private const int MaxBlockBytes = 1 << 16;

    private static readonly int HeaderBytes = Unsafe.SizeOf<Header>();
    private static readonly int DigestBytes = Unsafe.SizeOf<EventDigest>();

    private readonly List<Block> _blocks = [];

    public int Count { get; private set; }

    /// <summary>The position of the oldest entry. No entry has position 0.</summary>
    public long First { get; private set; } = MaxBlockBytes;

    public ref Header this[long position] => ref BlockOf(position)[PlaceOf(position)];

    public long AtUnixMsOf(long position) => BlockOf(position).AtUnixMs + this[position].LaterMs;

    public SeenId Read(long position) => BlockOf(position).Read(PlaceOf(position));

    public long After(long position)
    {
        var (block, place) = (BlockOf(position), PlaceOf(position));
        var next = block.After(place);
        return position - place + (next < block.Length ? next : MaxBlockBytes);
    }

    /// <returns>The entry's position.</returns>
    public long Enqueue(SeenId seen)
    {
        // Half of a surrogate pair has no form in UTF-8.
        Span<byte> utf8 = stackalloc byte[3 * Math.Min(seen.Id.Length, EventRules.MaxMessageIdLength)];
        var isUtf16 = Utf8.FromUtf16(seen.Id, utf8, out _, out var length, replaceInvalidSequences: false) != OperationStatus.Done;
        var text = isUtf16 ? MemoryMarshal.AsBytes(seen.Id.AsSpan()) : utf8[..length];
        var form = (isUtf16 ? EntryForm.Utf16 : 0) | (seen.Digest == default ? 0 : EntryForm.WithDigest);
        var bytes = SizeOf(text.Length, form);
        if (_blocks.Count == 0 || !_blocks[^1].CanTake(seen, bytes))
        {
            // A block has room for a quarter more IDs, so a topic with few of them stays small.
            _blocks.Add(new Block(seen.Offset, seen.AtUnixMs, (int)Math.Min(bytes * (2L + (Count / 4)), MaxBlockBytes)));
        }

        Count++;
        return (((First / MaxBlockBytes) + _blocks.Count - 1) * MaxBlockBytes) + _blocks[^1].Append(seen, text, form);
    }

    public void Dequeue()
    {
        (First, Count) = (After(First), Count - 1);
        if (PlaceOf(First) == 0)
        {
            _blocks.RemoveAt(0);
        }
    }

    /// <summary>The entries as they are now, without a copy of their bytes. Any thread may read them while the queue changes.</summary>
    public IEnumerable<SeenId> Capture()
    {
        return Count == 0 ? [] : ReadAll([.. _blocks.Select(block => (block, block.Length))], PlaceOf(First));

        static IEnumerable<SeenId> ReadAll((Block Block, int End)[] blocks, int place)
        {
            foreach (var (block, end) in blocks)
            {
                for (; place < end; place = block.After(place))
                {
                    yield return block.Read(place);
                }

                place = 0;
            }
        }
    }

    private static int SizeOf(int textBytes, EntryForm form) =>
        HeaderBytes + textBytes + ((form & EntryForm.WithDigest) == 0 ? 0 : DigestBytes);

    private static int PlaceOf(long position) => (int)(position % MaxBlockBytes);

    private Block BlockOf(long position) => _blocks[(int)((position / MaxBlockBytes) - (First / MaxBlockBytes))];

    [Flags]
    internal enum EntryForm : byte
    {
        Utf16 = 1,
        WithDigest = 2,
    }

    /// <summary>24 bytes. Offset and time count from those of the block. <see cref="MessageIds"/> keeps the other properties.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    internal record struct Header(int LaterOffsets, int LaterMs, ushort TextBytes, EntryForm Form)
    {
        /// <summary>The entry is not found any more, although it is still in the queue.</summary>
        public bool IsForgotten { get; set; }

        public int Hash { get; set; }

        /// <summary>The position of the next older entry in the same bucket.</summary>
        public long Older { get; set; }
    }

    private sealed class Block(long offset, long atUnixMs, int capacity)
    {
        private readonly byte[] _bytes = new byte[capacity];

        public long AtUnixMs => atUnixMs;

        public int Length { get; private set; }

        public ref Header this[int place] => ref MemoryMarshal.AsRef<Header>(_bytes.AsSpan(place));

        public int After(int place) => place + SizeOf(this[place].TextBytes, this[place].Form);

        public bool CanTake(SeenId seen, int bytes) => Length + bytes <= _bytes.Length
            && seen.Offset - offset is >= int.MinValue and <= int.MaxValue
            && seen.AtUnixMs - atUnixMs is >= int.MinValue and <= int.MaxValue;

        /// <returns>The entry's place.</returns>
        public int Append(SeenId seen, ReadOnlySpan<byte> text, EntryForm form)
        {
            var place = Length;
            this[place] = new Header((int)(seen.Offset - offset), (int)(seen.AtUnixMs - atUnixMs), (ushort)text.Length, form);
            text.CopyTo(_bytes.AsSpan(place + HeaderBytes));
            if ((form & EntryForm.WithDigest) != 0)
            {
                MemoryMarshal.Write(_bytes.AsSpan(place + HeaderBytes + text.Length), seen.Digest);
            }

            Length = After(place);
            return place;
        }

        public SeenId Read(int place)
        {
            var header = this[place];
            var text = _bytes.AsSpan(place + HeaderBytes, header.TextBytes);
            var isUtf16 = (header.Form & EntryForm.Utf16) != 0;
            var id = isUtf16 ? new string(MemoryMarshal.Cast<byte, char>(text)) : Encoding.UTF8.GetString(text);
            var digest = (header.Form & EntryForm.WithDigest) == 0
                ? default
                : MemoryMarshal.Read<EventDigest>(_bytes.AsSpan(place + HeaderBytes + text.Length));
            return new SeenId(id, offset + header.LaterOffsets, atUnixMs + header.LaterMs, digest);
        }
    }
}

internal readonly record struct SeenId(string Id, long Offset, long AtUnixMs, EventDigest Digest = default);

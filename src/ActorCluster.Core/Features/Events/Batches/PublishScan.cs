using System.Text.Unicode;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Batches;

/// <summary>
/// Checks and measures the events in a block of <see cref="PublishCoding"/>, with no object for any of them. It gives up at anything
/// unusual, so that the decoder and the rules alone decide what is an error.
/// </summary>
internal struct PublishScan
{
    private const int EventsField = 2;

    private bool _hasMessageIds;
    private bool _hasKeyless;
    private bool _isExtended;

    /// <returns>Null if the events must be decoded.</returns>
    /// <exception cref="FormatException">The block is not protobuf.</exception>
    public static RawBatch? Of(ReadOnlyMemory<byte> block, bool isExtended)
    {
        Span<ulong> names = stackalloc ulong[HeaderScan.MaxCount];
        PublishScan scan = default;
        List<BatchPiece> pieces = [];
        var reader = new WireReader(block);
        int begin = 0, end = 0, count = 0;
        var bytes = 0L;
        for (var at = 0; reader.Next(); at = reader.Position)
        {
            if (reader.Field != EventsField)
            {
                reader.Skip();
                continue;
            }

            if ((count > 0 && at != end) || scan.SizeOf(reader.Bytes(), isExtended, names) is not { } size)
            {
                return null;
            }

            if (end - begin >= EventChunk.FullBytes)
            {
                pieces.Add(new(block[begin..end], count, bytes, PublishedForm.Untraced));
                bytes = count = 0;
            }

            begin = count++ == 0 ? at : begin;
            end = reader.Position;
            bytes += size;
        }

        pieces.Add(new(block[begin..end], count, bytes, PublishedForm.Untraced));
        return count == 0
            ? null
            : new(pieces) { HasMessageIds = scan._hasMessageIds, HasKeyless = scan._hasKeyless, IsExtended = scan._isExtended };
    }

    private static bool TryText(ref WireReader reader, out int length)
    {
        var text = reader.Bytes().Span;
        length = text.Length;
        return Utf8.IsValid(text);
    }

    private static bool TryHeader(ReadOnlyMemory<byte> header, ref HeaderScan headers)
    {
        ReadOnlyMemory<byte> name = default, value = default;
        for (var reader = new WireReader(header); reader.Next();)
        {
            switch (reader.Field)
            {
                case 1 when name.IsEmpty: name = reader.Bytes(); break;
                case 2 when value.IsEmpty: value = reader.Bytes(); break;
                default: return false;
            }
        }

        return headers.TryAdd(name.Span, value.Span);
    }

    private int? SizeOf(ReadOnlyMemory<byte> fields, bool isExtended, Span<ulong> names)
    {
        int type = 0, key = 0, data = 0, id = 0;
        var headers = new HeaderScan(names);
        for (var reader = new WireReader(fields); reader.Next();)
        {
            switch (reader.Field)
            {
                case 1 when TryText(ref reader, out type):
                case 2 when TryText(ref reader, out key):
                case 4 when TryText(ref reader, out id) && id <= EventRules.MaxMessageIdLength:
                case 5 when TryHeader(reader.Bytes(), ref headers):
                    break;
                case 3:
                    data = reader.Bytes().Length;
                    break;
                case 6 or 7 when isExtended && reader.Varint() is > 0 and <= EventRules.CenturyMs:
                    _isExtended = true;
                    break;
                default:
                    return null;
            }
        }

        _hasMessageIds |= id > 0;
        _hasKeyless |= key == 0;
        return type + key + data + id + headers.Bytes;
    }
}

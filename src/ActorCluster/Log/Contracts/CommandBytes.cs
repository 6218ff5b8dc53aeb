using System.Buffers;
using System.Buffers.Binary;
using ActorCluster.Core.Machine;
using Google.Protobuf;

namespace ActorCluster.Machine;

/// <summary>Encodes commands. The bytes become the entry's payload unchanged. Each command is stamped here with its arrival time.</summary>
internal static class CommandBytes
{
    private const int AtTag = (Wire.Command.AtUnixMsFieldNumber << 3) | 0;
    private const int OperationTag = (Wire.Command.OperationsFieldNumber << 3) | 2;
    private const int OriginTag = (Wire.Command.OriginFieldNumber << 3) | 1;
    private const int RequestTag = (Wire.Command.RequestFieldNumber << 3) | 0;
    private const int MaxNameBytes = 21;

    /// <summary>
    /// Marks a strict entry: the request number's tag, padded to two bytes. Earlier releases read it as the same tag, whereas a new field
    /// would make them skip the entry. They end every entry with the short tag and a number, so their clients cannot forge the mark.
    /// </summary>
    private static ReadOnlySpan<byte> StrictRequestTag => [RequestTag | 0x80, 0];

    /// <summary>One put, from the wire bytes of etcd's PutRequest.</summary>
    public static ReadOnlyMemory<byte> Put(ReadOnlySpan<byte> putRequest) => Of(Wire.Operation.PutFieldNumber, putRequest);

    /// <summary>One deletion, from the wire bytes of etcd's DeleteRangeRequest.</summary>
    public static ReadOnlyMemory<byte> DeleteRange(ReadOnlySpan<byte> deleteRangeRequest) =>
        Of(Wire.Operation.DeleteRangeFieldNumber, deleteRangeRequest);

    /// <summary>One transaction, from the wire bytes of etcd's TxnRequest.</summary>
    public static ReadOnlyMemory<byte> Txn(ReadOnlySpan<byte> txnRequest) => Of(Wire.Operation.TxnFieldNumber, txnRequest);

    /// <summary>One compaction. It carries no time, so it does not move the state's clock.</summary>
    internal static ReadOnlyMemory<byte> Compact(long revision) =>
        Of(DateTimeOffset.UnixEpoch, new Wire.Operation { Compact = new Kv.Wire.CompactionRequest { Revision = revision } });

    /// <summary>Several operations, applied as one or not at all.</summary>
    public static ReadOnlyMemory<byte> Of(params Wire.Operation[] operations) => Of(DateTimeOffset.UtcNow, operations);

    /// <summary>Several operations, applied as one or not at all.</summary>
    /// <param name="at">When the command arrived, by the caller's clock: that of its actor system, if it has one.</param>
    /// <param name="operations">At least one.</param>
    public static ReadOnlyMemory<byte> Of(DateTimeOffset at, params Wire.Operation[] operations) =>
        new Wire.Command { AtUnixMs = at.ToUnixTimeMilliseconds(), Operations = { operations } }.ToByteArray();

    /// <summary>Encodes operations from the numbers of their kinds and their contents.</summary>
    internal static ReadOnlyMemory<byte> Join(long atUnixMs, IEnumerable<(int Kind, ReadOnlyMemory<byte> Content)> operations)
    {
        using var joined = new MemoryStream();
        foreach (var (kind, content) in operations)
        {
            var single = Of(kind, content.Span).Span;
            TimeOf(single, out var timeLength);
            joined.Write(single[timeLength..]);
        }

        return WithTime(joined.ToArray(), atUnixMs);
    }

    /// <summary>Whether the node that wrote an entry knew every field and value in it. See <see cref="StrictRequestTag"/>.</summary>
    internal static bool IsStrict(ReadOnlySpan<byte> entry) => entry[..StartOfNumber(entry)].EndsWith(StrictRequestTag);

    /// <summary>Appends the request's name to a command.</summary>
    internal static ReadOnlyMemory<byte> Named(ReadOnlyMemory<byte> command, RequestName request, bool isStrict, PayloadSlabs? slabs = null)
    {
        ReadOnlySpan<byte> tag = isStrict ? StrictRequestTag : [RequestTag];
        var bytes = (slabs ?? new()).Extend(command, 1 + sizeof(ulong) + tag.Length + SizeOf((ulong)request.Number));
        var rest = bytes.Span[command.Length..];
        Write(ref rest, OriginTag);
        BinaryPrimitives.WriteUInt64LittleEndian(rest, request.Origin);
        rest = rest[sizeof(ulong)..];
        tag.CopyTo(rest);
        rest = rest[tag.Length..];
        Write(ref rest, (ulong)request.Number);
        return bytes;
    }

    /// <summary>
    /// The name that <see cref="Named"/> appended, even if the bytes before it are invalid; the default if there is none.
    /// </summary>
    internal static RequestName NameOf(ReadOnlySpan<byte> command)
    {
        var (number, isStrict) = (StartOfNumber(command), IsStrict(command));
        var origin = number - (isStrict ? StrictRequestTag.Length : 1) - sizeof(ulong);
        if (origin < 1 || !(isStrict || command[number - 1] == RequestTag) || command[origin - 1] != OriginTag)
        {
            return default;
        }

        return new RequestName(BinaryPrimitives.ReadUInt64LittleEndian(command[origin..]), ValueOf(command[number..]));
    }

    /// <summary>The time at the beginning of a command, and the length of that field in bytes; 0 if there is none.</summary>
    internal static long TimeOf(ReadOnlySpan<byte> command, out int length)
    {
        length = command is [AtTag, .. var rest] && rest.IndexOfAnyInRange<byte>(0, 0x7F) is >= 0 and < 10 and var last ? last + 2 : 0;
        return length == 0 ? 0 : ValueOf(command[1..length]);
    }

    internal static ReadOnlyMemory<byte> WithTime(ReadOnlySpan<byte> command, long unixMs)
    {
        TimeOf(command, out var length);
        var bytes = new byte[1 + SizeOf((ulong)unixMs) + command.Length - length];
        var rest = bytes.AsSpan();
        Write(ref rest, AtTag);
        Write(ref rest, (ulong)unixMs);
        command[length..].CopyTo(rest);
        return bytes;
    }

    /// <summary>One operation. Its content is copied once, and ends the command.</summary>
    internal static ReadOnlyMemory<byte> Of(DateTimeOffset at, int kind, ReadOnlySequence<byte> content, PayloadSlabs? slabs = null)
    {
        var bytes = Begin((ulong)at.ToUnixTimeMilliseconds(), kind, (int)content.Length, slabs);
        content.CopyTo(bytes.Span[^(int)content.Length..]);
        return bytes;
    }

    /// <inheritdoc cref="Of(DateTimeOffset, int, ReadOnlySequence{byte}, PayloadSlabs)"/>
    internal static ReadOnlyMemory<byte> Of(
        DateTimeOffset at, int kind, IReadOnlyList<ReadOnlyMemory<byte>> pieces, PayloadSlabs? slabs = null)
    {
        var left = pieces.Sum(piece => piece.Length);
        var bytes = Begin((ulong)at.ToUnixTimeMilliseconds(), kind, left, slabs);
        foreach (var piece in pieces)
        {
            piece.CopyTo(bytes[^left..]);
            left -= piece.Length;
        }

        return bytes;
    }

    private static ReadOnlyMemory<byte> Of(int kind, ReadOnlySpan<byte> request)
    {
        var bytes = Begin((ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), kind, request.Length, slabs: null);
        request.CopyTo(bytes.Span[^request.Length..]);
        return bytes;
    }

    /// <summary>A command of one operation, whose content the caller must write into the last bytes.</summary>
    private static Memory<byte> Begin(ulong at, int kind, int contentLength, PayloadSlabs? slabs)
    {
        var kindTag = ((uint)kind << 3) | 2;
        var operation = SizeOf(kindTag) + SizeOf((ulong)contentLength) + contentLength;
        var length = 1 + SizeOf(at) + 1 + SizeOf((ulong)operation) + operation;
        var bytes = slabs?.Take(length, MaxNameBytes) ?? GC.AllocateUninitializedArray<byte>(length);
        var rest = bytes.Span;
        Write(ref rest, AtTag);
        Write(ref rest, at);
        Write(ref rest, OperationTag);
        Write(ref rest, (ulong)operation);
        Write(ref rest, kindTag);
        Write(ref rest, (ulong)contentLength);
        return bytes;
    }

    /// <summary>The request number is a varint: all its bytes but the last have the highest bit set, unlike the byte before it.</summary>
    private static int StartOfNumber(ReadOnlySpan<byte> entry) => entry.IsEmpty ? 0 : entry[..^1].LastIndexOfAnyInRange<byte>(0, 0x7F) + 1;

    private static long ValueOf(ReadOnlySpan<byte> varint)
    {
        var value = 0UL;
        for (var i = varint.Length - 1; i >= 0; i--)
        {
            value = (value << 7) | (varint[i] & 0x7FUL);
        }

        return (long)value;
    }

    private static int SizeOf(ulong value) => CodedOutputStream.ComputeUInt64Size(value);

    private static void Write(ref Span<byte> rest, ulong value)
    {
        var size = 0;
        for (; value >= 0x80; value >>= 7)
        {
            rest[size++] = (byte)(value | 0x80);
        }

        rest[size++] = (byte)value;
        rest = rest[size..];
    }
}

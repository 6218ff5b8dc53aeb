using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Modules;
using ActorCluster.StateMachine;

namespace ActorCluster.Machine;

/// <summary>
/// Decodes a command's wire bytes, once on each node, when it is applied. Keys and values of puts are not copied out of the entry's
/// payload.
/// </summary>
public static class CommandCodec
{
    /// <summary>The error message for a client that proposed bytes that are not a command.</summary>
    internal const string NotACommand = "the bytes are not a command of a version that this node knows; nothing was applied";

    private const int LastReservedKind = 1999;

    /// <summary>Returns false if the bytes are not a command of this version. The result is the same on every node.</summary>
    /// <param name="bytes">Wire bytes of machine.proto's Command.</param>
    /// <param name="command">The command.</param>
    /// <param name="error">Why the bytes cannot be decoded.</param>
    public static bool TryDecode(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Command? command, [NotNullWhen(false)] out string? error)
    {
        try
        {
            (command, error) = (Decode(bytes), null);
            return true;
        }
        catch (Exception cause) when (CommandReader.IsMalformed(cause))
        {
            (command, error) = (null, cause.Message);
            return false;
        }
    }

    /// <summary>
    /// Why a node must stop at an entry that it cannot decode: other members have applied it. Null for a client's mistake that an earlier
    /// release let into the log, which every member skips.
    /// </summary>
    internal static string? WhyNotSkipped(ReadOnlyMemory<byte> entry) =>
        (CommandBytes.IsStrict(entry.Span) || HasLaterKind(entry)) && !TryDecode(entry, out _, out var error) ? error : null;

    private static Command Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CommandReader(bytes, CommandBytes.IsStrict(bytes.Span));
        var first = reader.First().Value;
        List<Operation>? all = null;
        while (reader.Next(out var next))
        {
            (all ??= [first]).Add(next.Value);
        }

        return reader.Unknown is { } unknown
            ? throw new FormatException(unknown)
            : new Command(reader.AtUnixMs, all ?? (IReadOnlyList<Operation>)[first], reader.Request);
    }

    private static bool HasLaterKind(ReadOnlyMemory<byte> entry)
    {
        try
        {
            var found = false;
            for (var fields = new WireReader(entry); fields.Next();)
            {
                if (fields.Field != Wire.Command.OperationsFieldNumber)
                {
                    fields.Skip();
                    continue;
                }

                for (var kinds = new WireReader(fields.Bytes()); kinds.Next(); kinds.Skip())
                {
                    found |= kinds.Field is >= LogFormat.LongTxnKind and <= LastReservedKind && OperationCatalog.Find(kinds.Field) is null;
                }
            }

            return found;
        }
        catch (FormatException)
        {
            return false; // No release applies bytes that are not protobuf.
        }
    }
}

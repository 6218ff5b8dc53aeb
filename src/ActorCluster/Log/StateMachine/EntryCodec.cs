using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;
using ActorCluster.Legacy.StateMachine;
using ActorCluster.Machine;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.StateMachine;

/// <summary>
/// Decodes an entry's command, once on each node, and encodes its result. Keys and values of puts are not copied out of the entry's
/// payload.
/// </summary>
internal static class EntryCodec
{
    /// <summary>The error message for a client that proposed bytes that are not a command.</summary>
    public const string NotACommand = "the bytes are not a command of a version that this node knows; nothing was applied";

    /// <summary>Returns false if the bytes are not a command of this version. The result is the same on every node.</summary>
    public static bool TryDecode(
        this OperationCatalog operations,
        ReadOnlyMemory<byte> bytes,
        [NotNullWhen(true)] out Command? command,
        [NotNullWhen(false)] out string? error)
    {
        try
        {
            (command, error) = (Decode(operations, bytes), null);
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
    public static string? WhyNotSkipped(this OperationCatalog operations, ReadOnlyMemory<byte> entry) =>
        (CommandBytes.IsStrict(entry.Span) || UnmarkedEntries.HasLaterKind(operations, entry))
        && !operations.TryDecode(entry, out _, out var error)
            ? error
            : null;

    /// <summary>Applies an entry whose result no client awaits.</summary>
    /// <returns>Null, or the unknown part of an entry that needs a later release. Such an entry is not applied.</returns>
    public static string? Replay(this OperationCatalog operations, Entry entry, ReplicatedState state)
    {
        switch (entry.Kind)
        {
            case EntryKind.Command when operations.TryDecode(entry.Payload, out var command, out _):
                state.Apply(entry.Id, command, maxAnswerBytes: 0, out _);
                break;
            case EntryKind.Command when operations.WhyNotSkipped(entry.Payload) is { } unknown:
                return unknown;
            case EntryKind.Configuration:
                state.ApplyConfiguration(entry.Id, Configuration.Decode(entry.Payload.Span));
                break;
            default:
                state.ApplyNothing(entry.Id);
                break;
        }

        return null;
    }

    public static Answer AnswerOf(this OperationCatalog operations, EntryId id, Revision revision, ApplyResult result)
    {
        var answer = new Answer { Term = id.Term.Value, Index = id.Index.Value, Revision = revision.Value };
        if (result.Rejection is { } rejection)
        {
            answer.Failure = Failures.Of(rejection);
            return answer;
        }

        for (var i = 0; i < result.Results.Count; i++)
        {
            answer.Results.Add(operations.Encode(result.Results[i]));
        }

        return answer;
    }

    /// <summary>Whether an entry may change users or roles. It does not decode the operations: a node asks this of its whole log.</summary>
    public static bool MayChangeAuth(Entry entry)
    {
        try
        {
            for (var command = new WireReader(entry.Payload); entry.Kind == EntryKind.Command && command.Next();)
            {
                if (command.Field != Machine.Wire.Command.OperationsFieldNumber)
                {
                    command.Skip();
                }
                else if (new WireReader(command.Bytes()) is var operation && operation.Next()
                    && operation.Field is Core.Formats.LogKind.Auth or Core.Formats.LogKind.LogOut)
                {
                    return true;
                }
            }

            return false;
        }
        catch (FormatException)
        {
            return false; // Bytes that are no command change nothing.
        }
    }

    private static Command Decode(OperationCatalog operations, ReadOnlyMemory<byte> bytes)
    {
        var reader = new CommandReader(operations, bytes, CommandBytes.IsStrict(bytes.Span));
        var first = reader.First().Value;
        List<Operation>? all = null;
        while (reader.Next(out var next))
        {
            (all ??= [first]).Add(next.Value);
        }

        return reader.Unknown is { } unknown
            ? throw new FormatException(unknown)
            : new Command(reader.AtUnixMs, all ?? (IReadOnlyList<Operation>)[first], reader.Request) { ReadCommit = operations.ReadCommit };
    }
}

using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;

namespace ActorCluster.Legacy.StateMachine;

/// <summary>Early releases let a client's malformed command into the log, and did not mark their entries as strict.</summary>
internal static class UnmarkedEntries
{
    /// <summary>Raising this would change how old entries replay. Higher kinds need no range, because their entries are strict.</summary>
    private const int LastReservedKind = 1999;

    /// <summary>Whether an entry has an unknown kind that only nodes write. Such an entry is no mistake of a client.</summary>
    public static bool HasLaterKind(OperationCatalog operations, ReadOnlyMemory<byte> entry)
    {
        try
        {
            var found = false;
            for (var fields = new WireReader(entry); fields.Next();)
            {
                if (fields.Field != Machine.Wire.Command.OperationsFieldNumber)
                {
                    fields.Skip();
                    continue;
                }

                for (var kinds = new WireReader(fields.Bytes()); kinds.Next(); kinds.Skip())
                {
                    found |= kinds.Field is >= LogKind.LongTxn and <= LastReservedKind && operations.Find(kinds.Field) is null;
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

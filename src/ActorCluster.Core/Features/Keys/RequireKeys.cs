using System.ComponentModel;
using System.Text;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Rejects its whole command unless all conditions hold, or message IDs show that the command was applied before. Its result is a
/// <see cref="TxnResult"/> that has succeeded unless the command is such a repeat.
/// </summary>
/// <param name="Conditions">Compared with the state before the command.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequireKeys(IReadOnlyList<KeyCompare> Conditions) : Operation
{
    private const int MaxKeyBytesShown = 200;

    internal Rejection? Check(KvStore keys)
    {
        foreach (var condition in Conditions)
        {
            if (keys.Prepare(new Txn([condition], [], []), out var decided) is { } malformed)
            {
                return malformed;
            }

            if (decided is DecidedTxn { Succeeded: false })
            {
                var key = condition.Keys.Key;
                var name = Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, MaxKeyBytesShown)]);
                var found = keys.Read(new ReadRange(new(key, default))).Result?.KeyValues is [var only] ? only : null;
                return new(RejectionReason.Conflict, $"a condition failed: key '{name}' {Describe(condition, found)}; nothing was changed");
            }
        }

        return null;
    }

    private static string Describe(KeyCompare condition, KeyValue? found) => found is null ? "does not exist" : condition switch
    {
        { Target: CompareTarget.Value } => "has another value",
        { Number: 0 } => "exists",
        { Target: CompareTarget.ModRevision } => $"was written at revision {found.ModRevision}, not {condition.Number}",
        { Target: CompareTarget.CreateRevision } => $"was created at revision {found.CreateRevision}, not {condition.Number}",
        _ => $"has version {found.Version}, not {condition.Number}",
    };
}

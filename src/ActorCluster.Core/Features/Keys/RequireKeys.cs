using System.Text;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Rejects its whole command unless all conditions hold, or message IDs show that the command was applied before. Its result is a
/// <see cref="TxnResult"/> that has succeeded unless the command is such a repeat.
/// </summary>
/// <param name="Conditions">Compared with the state before the command.</param>
internal sealed record RequireKeys(IReadOnlyList<KeyCompare> Conditions) : Operation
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
                var message = $"a condition failed: key '{name}' {Describe(condition, found)}; nothing was changed";
                return new(RejectionReason.Conflict, message) { Condition = FailedConditions.OfKey(key.Span, NumberOf(condition, found)) };
            }
        }

        return null;
    }

    /// <summary>A value or an absence can return, so that one condition loses two races. The key's revision tells them apart.</summary>
    private static long NumberOf(KeyCompare condition, KeyValue? found) => condition switch
    {
        { Target: CompareTarget.Value } => found?.ModRevision.Value ?? 0,
        { Number: 0 } => found?.CreateRevision.Value ?? 0,
        _ => condition.Number,
    };

    private static string Describe(KeyCompare condition, KeyValue? found) => found is null ? "does not exist" : condition switch
    {
        { Target: CompareTarget.Value } => "has another value",
        { Number: 0 } => "exists",
        { Target: CompareTarget.ModRevision } => $"was written at revision {found.ModRevision}, not {condition.Number}",
        { Target: CompareTarget.CreateRevision } => $"was created at revision {found.CreateRevision}, not {condition.Number}",
        _ => $"has version {found.Version}, not {condition.Number}",
    };
}

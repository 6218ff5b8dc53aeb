using ActorCluster.Core;
using ActorCluster.Core.Kv;

namespace ActorCluster.Kv;

/// <summary>
/// How much room the keys take. Each node refuses its own clients' puts before they reach the log, so the quota is no part of the
/// replicated state, and its alarm ends as soon as there is room.
/// </summary>
/// <param name="Bytes">The size of all kept versions.</param>
/// <param name="Alarms">The alarms that clients have raised.</param>
internal sealed record KeySpace(long Bytes, IReadOnlyList<KeyAlarm> Alarms)
{
    /// <summary>Whether an operation may need more room.</summary>
    public static bool IsNeededBy(Operation operation) =>
        operation is GrantLease || (operation is KvOperation ofKeys && KvRules.PutsOf(ofKeys).Any());

    public bool Exceeds(long quotaBytes) => quotaBytes > 0 && Bytes > quotaBytes;

    /// <summary>Why puts are refused, and what to do; null if they are taken.</summary>
    public string? Problem(long quotaBytes) =>
        Exceeds(quotaBytes)
            ? $"puts are refused: the keys take {Bytes} bytes and actorcluster.keys.quota-bytes is {quotaBytes}; delete keys and compact"
        : Alarms.Count > 0 ? "puts are refused: a client has raised an alarm; 'etcdctl alarm disarm' clears it"
        : null;
}

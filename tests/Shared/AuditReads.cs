using ActorCluster.Core.Audit;

namespace ActorCluster.Tests.Harness;

internal static class AuditReads
{
    /// <summary>The records in a replica's store, the oldest first.</summary>
    public static Task<List<AuditRecord>> StoredAuditAsync(this Replica replica) => ReadAsync(replica, []);

    /// <summary>The same with those that wait at this node.</summary>
    public static Task<List<AuditRecord>> AuditAsync(this Replica replica) => ReadAsync(replica, replica.Audit.Waiting());

    public static string Text(this AuditedChange change) => $"{change.Action} {change.Target}".TrimEnd();

    private static async Task<List<AuditRecord>> ReadAsync(Replica replica, List<AuditRecord> waiting)
    {
        var answer = await replica.ReadAsync(new AuditQuery(int.MaxValue) { Waiting = waiting }, Consistency.Local, default);
        return [.. ((AuditPage)answer.Result!).Records.OrderBy(record => record.Id.Number)];
    }
}

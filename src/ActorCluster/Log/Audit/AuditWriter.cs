using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Machine;

namespace ActorCluster.Audit;

/// <summary>Stores the records that commit with no change. They wait while there is no leader.</summary>
internal sealed class AuditWriter(AuditTrail trail, IReplica log, FormatGate formats, NodeView view, int maxCommandBytes, TimeProvider time)
{
    private const int MaxRecordsPerCommand = 100;

    /// <summary>An operator who repairs or stops a cluster must not wait long for its majority.</summary>
    private static readonly TimeSpan PromptTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    public async Task<NextRun> StoreWaitingAsync(CancellationToken cancellation)
    {
        var restOfWindow = trail.EndWindowIfDue();
        var records = trail.Waiting(MaxRecordsPerCommand);
        if (records.Count == 0)
        {
            return new NextRun(restOfWindow);
        }

        while (records.Count > 1 && records.Sum(record => record.Encode().Length) > maxCommandBytes / 2)
        {
            records = records[..(records.Count / 2)];
        }

        if (!await TryStoreAsync(records, cancellation))
        {
            return NextRun.After(LookAgain);
        }

        trail.RemoveOldest(records.Count);
        return NextRun.Now;
    }

    /// <summary>Stores the record of an action before that begins. If it cannot, the record waits, and the action goes on.</summary>
    public async Task WriteAheadAsync(AuditRecord record)
    {
        if (!await TryStorePromptlyAsync([record]))
        {
            trail.Add(record);
        }
    }

    /// <summary>Stores the waiting records and the sums of a flood before a graceful stop. If it cannot, the node's log has them.</summary>
    public Task FlushAsync()
    {
        trail.EndWindowNow();
        return Task.WhenAll(trail.Waiting().Chunk(MaxRecordsPerCommand).Select(records => TryStorePromptlyAsync([.. records])));
    }

    private async Task<bool> TryStorePromptlyAsync(List<AuditRecord> records)
    {
        using var timeout = new CancellationTokenSource(PromptTimeout, time);
        var storing = TryStoreAsync(records, timeout.Token);
        await ((Task)storing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return storing.IsCompletedSuccessfully && await storing;
    }

    private async Task<bool> TryStoreAsync(List<AuditRecord> records, CancellationToken cancellation)
    {
        if (view.Member.Leader is null || !await formats.CanUseAsync(LogFormat.ThatAdded(LogKind.StoreAudit), cancellation))
        {
            return false;
        }

        // The command carries no time. Otherwise a login would advance a restored copy's clock, and expire its events.
        var command = CommandBytes.Of(DateTimeOffset.UnixEpoch, WireOperations.Of(new StoreAudit(trail.Settings.MaxRecords, records)));
        var answer = await log.ExecuteAsync(command, cancellation);

        // A tiny requests.max-bytes can refuse a single record. That one stays in the node's log, and must not block the others.
        if (answer.Failure?.Code != Machine.Wire.Failure.Types.Code.TooLarge)
        {
            answer.EnsureSuccess();
        }

        return true;
    }
}

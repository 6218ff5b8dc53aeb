using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster;

/// <summary>Finds the data beside the log, which a backup does not hold.</summary>
internal static class BackupGaps
{
    /// <summary>Names the node's data that a backup lacks; empty if there is none. Logs it too: etcd's clients show no warning.</summary>
    public static async Task<string> WarnAsync(ClusterNode node, CancellationToken cancellation)
    {
        string?[] kinds =
        [
            await node.RegisterService.MayHaveAnyAsync(cancellation) ? "registers" : null,
            await HasSharedAsync(node, cancellation) ? "shared data" : null,
            .. (await node.QueryService.Controls.DescribeLossesAsync()).Select(model => $"old rows of {model}"),
        ];
        if (string.Join(" and ", kinds.OfType<string>()) is not { Length: > 0 } lacking)
        {
            return "";
        }

        var warning = $"the cluster has {lacking}, which a backup does not hold and a restore does not bring back";
        node.System.Log.Warning("A backup is made: {0}", warning);
        return warning;
    }

    private static async Task<bool> HasSharedAsync(ClusterNode node, CancellationToken cancellation)
    {
        try
        {
            // Without the file there is none, and asking would start its actors.
            return File.Exists(DataDirectory.SharedFile(node.Settings)) && (await node.Shared.NamesAsync(cancellation)).Count > 0;
        }
        catch (CommandFailedException)
        {
            // Shared data that cannot be read must not prevent a backup of the log.
            return true;
        }
    }
}

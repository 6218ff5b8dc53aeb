using ActorCluster.Backups;
using ActorCluster.ReadModels;
using ActorCluster.Registers;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Spaces;
using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster;

/// <summary>
/// The registers, shared data and spaces for a backup. Trouble with the first two is a warning, so that the log can still be saved.
/// </summary>
/// <param name="Records">The data.</param>
/// <param name="Gaps">The registers and shared data that are or may be missing.</param>
/// <param name="Warning">Names the gaps, and read models that a restore cannot rebuild; empty if there are none.</param>
internal sealed record SideData(IAsyncEnumerable<SideRecord> Records, IReadOnlyList<string> Gaps, string Warning)
{
    /// <summary>Also logs the warning, because etcd's clients do not show it.</summary>
    public static async Task<SideData> ReadAsync(Replica replica, CancellationToken token, bool allowsStale = false)
    {
        List<string> gaps = [];
        List<SideRecord> own = replica.Scope.Space is { } space
            ? [SideRecord.OfSingleSpace(space)]
            : [.. await RegistersAsync(replica, gaps, token), .. await SharedAsync(replica, gaps, token)];
        var records = own.ToAsyncEnumerable().Concat(Spaces.SpaceBackups.ReadAllAsync(replica.Spaces, allowsStale, token));
        var rows = (await replica.QueryService.Controls.DescribeLossesAsync()).Select(model => $"old rows of {model}");
        if (string.Join(" and ", gaps.Concat(rows)) is not { Length: > 0 } lacking)
        {
            return new(records, gaps, "");
        }

        replica.System.Log.Warning("A backup lacks {0}", lacking);
        return new(records, gaps, $"the backup lacks {lacking}, which a restore does not bring back");
    }

    private static async Task<List<SideRecord>> RegistersAsync(Replica replica, List<string> gaps, CancellationToken token)
    {
        var export = new RegisterExport(replica.RegisterService, replica.View, replica.Settings.Requests.Timeout);
        if (replica.View.Member.Leader is not null && await export.ReadAsync(token) is { } all)
        {
            return all;
        }

        var local = await export.ReadLocalAsync(token);
        gaps.Add(local is null ? "any registers (they cannot be read)" : "any writes of registers that did not reach this node");
        return local ?? [];
    }

    private static async Task<List<SideRecord>> SharedAsync(Replica replica, List<string> gaps, CancellationToken token)
    {
        if (replica.SharedParts is { } parts && !await new SharedTransfer(parts, replica.System).GatherAsync(token))
        {
            gaps.Add("any writes of shared data that did not reach this node");
        }

        try
        {
            return SharedBackup.Read(DataDirectory.SharedFile(replica.Settings));
        }
        catch (Exception cause) when (cause is SqliteException or FormatException)
        {
            gaps.Add($"the shared data ({cause.Message})");
            return [];
        }
    }
}

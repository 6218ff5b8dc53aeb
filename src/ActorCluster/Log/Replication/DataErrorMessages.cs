using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Settings;

namespace ActorCluster.Replication;

/// <summary>Error messages for a member whose data must not be used, with advice for the operator.</summary>
internal static class DataErrorMessages
{
    /// <summary>
    /// This text precedes any advice to repair: the majority may have the wrong backup or none, and a repair copies the majority's data.
    /// </summary>
    public const string AfterRestore =
        "If the cluster was just restored, its members began with different backups, or some with none: do not repair, but stop all "
        + "nodes, move their data directories aside, and restore the same file on every machine, which drops all later writes";

    /// <summary>The message for data that are not this member's own latest data.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="what">Describes the data; completes a sentence that begins with "they".</param>
    public static string Text(NodeSettings settings, string what) =>
        $"{settings.Name} must not take part with its data in {settings.DataDirectory}: they {what}. "
        + $"Bring back its own last data; where they are lost: {Repair(settings)}";

    /// <summary>Like <see cref="Text"/>, but for data of another cluster.</summary>
    public static string OfOtherCluster(NodeSettings settings, string what) =>
        $"{settings.Name} must not take part with its data in {settings.DataDirectory}: they {what}. {AfterRestore}. "
        + $"Otherwise bring back its own last data; where they are lost: {Repair(settings)}";

    /// <summary>The message for another member's data that do not know this node at all.</summary>
    public static string OfOtherName(NodeSettings settings, NodeId owner) =>
        $"{settings.Name} must not take part with the data in {settings.DataDirectory}: they are those of {owner}. "
        + $"A member cannot be renamed: call the node and its folder {owner} again. A new member starts with an empty folder";

    /// <summary>The message for data that are unreadable or incomplete.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="what">A full sentence that describes the damage and its location.</param>
    public static string Damaged(NodeSettings settings, string what) =>
        $"{what.TrimEnd('.')}. This member's data is damaged and must not be used; "
        + "the other members go on without it as long as they are a majority. "
        + (settings is { Repair.IsAutomatic: true, Journal.IsFile: true } ? "Unless it now rejoins by itself, it gets" : "It gets")
        + $" everything from them again with: {Repair(settings)}. "
        + "If it is the only member, or the majority is lost, restore a backup; 'actorcluster snapshot salvage' may still make one";

    /// <summary>The message for an empty node whose cluster cannot admit it.</summary>
    public static string NoMajorityToJoin(NodeSettings settings) =>
        $"{settings.Name} has an empty folder, and no majority of its cluster has responded within "
        + $"{settings.Repair.JoinTimeout.TotalSeconds} s. If the other members are only down, start them. "
        + "If a majority has lost its data, acknowledged writes may be lost too, so the cluster does not go on by itself: "
        + "run 'actorcluster snapshot salvage' on a member that has data, and restore that backup";

    /// <summary>The message for an empty node that may not create a cluster, and has found none.</summary>
    public static string NoData(NodeSettings settings, IReadOnlyList<NodeId> silent)
    {
        var directory = Path.GetDirectoryName(settings.DataDirectory)!;
        var create = CreationPermit.Of(settings).HasUsedBackup
            ? $"The backup in {directory} was restored before, and lacks all later writes: to use one again, restore it into a new folder"
            : $"If it is lost, restore a backup. To create a new, empty cluster, run: actorcluster init --data {directory}";
        var others = silent.Count == 0 ? "" : $" If {string.Join(" or ", silent)} has the data, start that node.";
        return $"{settings.Name} has no data in {settings.DataDirectory}, and does not serve. "
            + $"If the data is elsewhere, mount its disk or correct the path, and restart the node.{others} {create}";
    }

    private static string Repair(NodeSettings settings) =>
        $"actorcluster member repair {settings.Name} --config FILE (and --data, if its node is started with that)";
}

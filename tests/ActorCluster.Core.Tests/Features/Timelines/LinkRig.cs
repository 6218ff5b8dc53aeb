using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.Workflows;
using ActorCluster.Core.Workflows;
using Xunit;

namespace ActorCluster.Core.Tests.Timelines;

/// <summary>Commits and handlers over a replicated state.</summary>
internal static class LinkRig
{
    private static readonly Table[] Tables =
        [LinkTables.Commits, LinkTables.Pages, LinkTables.Delayed, LinkTables.Instances, LinkTables.Topics];

    public static Publish To(string topic, string key = "k", int count = 1) =>
        new(topic, [.. Enumerable.Repeat(new NewEvent("", key, "1"u8.ToArray()), count)]);

    public static Put PutOf(string key) => new(Encoding.UTF8.GetBytes(key), "v"u8.ToArray());

    public static WorkflowEvent CommitAction(int task, string key, params Publish[] batches) =>
        WorkflowRig.Activity(task, WorkflowNames.Commit) with { Commit = new Format11Commit([], [PutOf(key)], [], batches) };

    public static void Must(this WorkflowRig rig, params Operation[] operations) => Assert.Null(rig.Apply(operations).Rejection);

    public static void Commit(this WorkflowRig rig, params Operation[] operations) => rig.Must([new RequireKeys([]), .. operations]);

    /// <summary>Receives a group's next event, and returns its settlement without applying it; null if there is no event.</summary>
    public static SettleEvents? Take(this WorkflowRig rig, string topic, string group = "g", Settlement outcome = Settlement.Acknowledge)
    {
        var received = (Received)rig.Apply(new ReceiveEvents(topic, group, "m", 1)).Results[0];
        return received.Events is [var only]
            ? new(topic, group, "m", received.Generation, outcome, [only.Event.Offset.Value]) { Reason = "boom" }
            : null;
    }

    /// <summary>All rows of links but the counter.</summary>
    public static List<string> LinkRows(this WorkflowRig rig) =>
    [
        .. from table in Tables
           from row in rig.State.Context.Store.Rows(table, [0], [])
           select $"{table.Number} {Encoding.Latin1.GetString(row.Key)} {Encoding.Latin1.GetString(row.Value)}",
    ];
}

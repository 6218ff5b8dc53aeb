using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using Xunit;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>The streams of one topic, and the parts of a response that wait for their states.</summary>
internal static class StateWaitRig
{
    public const string Topic = "invoices";

    public static WorkflowEvent Wait(int task, string key, long deadlineUnixMs = 0) => deadlineUnixMs == 0
        ? WorkflowRig.Tagged(task, WorkflowNames.WaitPrefix + Topic, WorkflowTags.Stream, key)
        : WorkflowRig.Tagged(task, WorkflowNames.WaitPrefix + Topic, WorkflowTags.Stream, key, WorkflowTags.Deadline, $"{deadlineUnixMs}");

    /// <summary>Without a result, the look has found the condition unmet.</summary>
    public static WorkflowEvent Look(int task, long version, string? result = null) =>
        new(Kind.Looked) { TaskId = task, Data = result, Tags = new Dictionary<string, string> { [WorkflowTags.Seen] = $"{version}" } };

    public static WorkflowEvent WithTag(this WorkflowEvent look, string tag, object value) =>
        look with { Tags = new Dictionary<string, string>(look.Tags!) { [tag] = $"{value}" } };

    public static Publish AppendOf(string key, string data = "1") =>
        new(Topic, [new NewEvent("changed", key, Encoding.UTF8.GetBytes(data))]) { ExpectedVersions = [new(key, KeyVersionCheck.Any)] };

    public static void Append(this WorkflowRig rig, string key, string data = "1") => Assert.Null(rig.Apply(AppendOf(key, data)).Rejection);

    public static long VersionOf(this WorkflowRig rig, string key) =>
        rig.State.Context.Get<EventStore>().TopicOf(Topic).Keys.VersionOf(key);

    public static bool HasWorkDue(this WorkflowRig rig) => rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs <= rig.NowUnixMs;

    /// <summary>Proposes entries only while they are due, as the leader does. Returns how many there were.</summary>
    public static int DoDueWork(this WorkflowRig rig)
    {
        var entries = 0;
        for (; rig.HasWorkDue(); entries++)
        {
            Assert.InRange(entries, 0, 100);
            rig.Pass(0);
        }

        return entries;
    }

    /// <summary>The rows of <see cref="StreamWatches"/>, apart from its totals, and those of shared looks.</summary>
    public static int WatchRows(this WorkflowRig rig) =>
        Enumerable.Range(217, 3).Append(191).Sum(table => rig.State.Context.Store.Rows(new Table((byte)table), [0], []).Count());
}

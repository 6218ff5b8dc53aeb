using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Forgetting;

/// <summary>Lists forgettings in the <see cref="ErasureLog"/>, under names that no topic can have, and repeats them in a restore.</summary>
internal static class ForgettingLog
{
    private const string Instances = "+workflows";

    public static void Note(RuleContext context, string topic, string key, List<string> instanceIds)
    {
        ErasureLog.Note(context, StreamsOf(topic), key);
        instanceIds.ForEach(id => ErasureLog.Note(context, Instances, id));
    }

    /// <summary>
    /// Repeats all erasures and forgettings in a state that no node runs. It follows that state's links too, because they lead to instances
    /// that were purged before the forgetting.
    /// </summary>
    /// <returns>The number of erased events.</returns>
    public static long Repeat(RuleContext context, IReadOnlyList<ErasedStream> erasures)
    {
        var store = context.Store;
        var listed = new ListedErasures(erasures);
        foreach (var topic in context.Get<EventStore>().AllTopics.Select(each => each.Name).Where(IsForgotten).ToList())
        {
            foreach (var key in ErasureLog.IndexedKeysOf(store, topic).Where(key => listed.Has(StreamsOf(topic), key)).ToList())
            {
                var plan = new ForgetPlan(store, topic, key, named: [], otherCommits: []);
                ForgetStream.RemoveAllButEvents(context, topic, key, plan.Instances);
            }
        }

        if (listed.HasAnyOf(Instances))
        {
            var ids = store.Rows(WorkflowTables.Instances, [], []).Select(row => Encoding.UTF8.GetString(row.Key));
            ForgetStream.Purge(context, ForgetPlan.WithDescendants(store, ids.Where(id => listed.Has(Instances, id))));
        }

        return ErasureLog.Repeat(context, erasures);

        bool IsForgotten(string topic) => listed.HasAnyOf(StreamsOf(topic));
    }

    private static string StreamsOf(string topic) => $"+forgotten/{topic}";
}

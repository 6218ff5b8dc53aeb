using ActorCluster.Background;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Machine;

namespace ActorCluster.Events;

/// <summary>Warns of topics whose readers wait for a Kafka transaction. The status cannot read the store, so a task does that.</summary>
internal sealed class BlockedTopics(GroupCalls calls, NodeView view, TimeProvider time)
{
    private const int MaxWarnings = 10;

    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private volatile BlockedTopic[] _found = [];

    /// <summary>Names the transaction and the remedy, for a warning or an error.</summary>
    public static string Explain(string topic, OpenTransaction open, bool showsId)
    {
        var id = showsId ? $" of '{PlainText.OneLine(open.Id)}'" : " ('actorcluster topic show' has its ID)";
        return $"topic '{topic}' waits at offset {open.FirstOffset} for an open Kafka transaction{id}, which times out at "
            + $"{open.TimesOutAt:u}; 'actorcluster topic abort' ends it sooner";
    }

    public void Start(BackgroundRunner runner)
    {
        var search = runner.Add(new("the search for open Kafka transactions", TaskRole.ServingReplica, SearchAsync));
        runner.On<StateReplaced>(_ => search.Wake());
        runner.On<TopicAdvanced>(advanced =>
        {
            if (_found.Length > 0 || FirstOpenIn(advanced.Topic) < long.MaxValue)
            {
                search.WakeAfter(Pause);
            }
        });
    }

    public IEnumerable<string> Warnings(bool withCauses) =>
        from each in _found
        where FirstOpenIn(each.Topic) == each.Transaction.FirstOffset && time.GetUtcNow() - each.Transaction.Since >= WarnAfter
        select Explain(each.Topic, each.Transaction, withCauses);

    private long? FirstOpenIn(string topic) => view.Counts?.FindTopic(topic)?.Log.FirstOpen;

    private async Task<NextRun> SearchAsync(CancellationToken cancellation)
    {
        _found = (await calls.AskAsync<Found<BlockedTopic[]>>(new BlockedTopicsQuery(MaxWarnings), Consistency.Local, cancellation)).Value;
        return NextRun.WhenWoken;
    }
}

using ActorCluster.Core.Raft;
using ActorCluster.Replication.Requests;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class PendingReadsTests
{
    [Fact]
    public void Reads_that_come_while_others_ask_are_the_next_group()
    {
        var pending = new PendingReads(new RequestIds(1), mayUseLease: false);
        var (first, second) = (new ReadRequest(null, Consistency.Linearizable), new ReadRequest(null, Consistency.Linearizable));
        pending.Wait(first);
        var asked = pending.Ask()!;
        pending.Wait(second);

        Assert.Null(pending.Ask());
        Assert.Equal([first], pending.Decided(new ReadDecision(asked.ReadId, new LogIndex(7))));
        var next = pending.Ask()!;
        Assert.Empty(pending.Decided(new ReadDecision(next.ReadId, null)));
        var retried = pending.Ask()!;
        Assert.NotEqual(next.ReadId, retried.ReadId);
        Assert.Equal([second], pending.Decided(new ReadDecision(retried.ReadId, new LogIndex(8))));
    }

    [Fact]
    public void Reads_that_have_ended_do_not_pile_up_while_nobody_can_be_asked()
    {
        var pending = new PendingReads(new RequestIds(1), mayUseLease: false);
        var waiting = new ReadRequest(null, Consistency.Linearizable);
        pending.Wait(waiting);
        for (var i = 0; i < 1000; i++)
        {
            var read = new ReadRequest(null, Consistency.Linearizable);
            pending.Wait(read);
            read.CancelWith(new CancellationToken(canceled: true));
        }

        var kept = pending.Decided(new ReadDecision(pending.Ask()!.ReadId, new LogIndex(7)));
        Assert.InRange(kept.Count, 1, 10);
        Assert.Same(waiting, kept[0]);
    }
}

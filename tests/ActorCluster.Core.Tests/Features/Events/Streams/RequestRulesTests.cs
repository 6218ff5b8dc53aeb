using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Legacy.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class RequestRulesTests
{
    private readonly EventBus _bus = new();

    public RequestRulesTests() => _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));

    [Fact]
    public void A_stream_knows_its_own_ids_until_it_is_erased_or_its_topic_is_deleted()
    {
        Agree();
        Append("a", "1", "2");
        Append("b", "3");
        _bus.Reload();
        Assert.Equal(("1 2", "3"), (KnownIn("a"), KnownIn("b")));

        _bus.Do(new EraseStream("t", "a"));
        Assert.Equal(("", "3"), (KnownIn("a"), KnownIn("b")));

        _bus.Do(new DeleteTopic("t"));
        Assert.Equal(0, RowsIn(EventTables.Requests));
    }

    [Fact]
    public void Ids_from_before_the_agreement_are_missing_until_their_page_is_indexed()
    {
        Append("a", "1", "2");
        Assert.Equal(0, RowsIn(EventTables.Requests));
        Agree();
        Append("a", "3");
        Assert.Equal(("3", 2), (KnownIn("a"), PageOf("a").RequestsMissingThrough));

        _bus.Do(_bus.Ask<EarlierRequests>(new EarlierRequestsQuery("t", "a", 2)).Page);

        Assert.Equal(("1 2 3", 0, 3), (KnownIn("a"), PageOf("a").RequestsMissingThrough, PageOf("a").Version));
    }

    [Fact]
    public void A_page_of_a_deleted_topic_is_not_indexed_for_its_successor()
    {
        Append("a", "1");
        var page = _bus.Ask<EarlierRequests>(new EarlierRequestsQuery("t", "a", 1)).Page;
        _bus.Do(new DeleteTopic("t"));
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        Append("a", "2");
        Agree();

        _bus.Do(page);

        Assert.Equal(("", 1), (KnownIn("a"), PageOf("a").RequestsMissingThrough));
    }

    [Fact]
    public void A_commit_s_id_counts_for_a_week_and_later_commits_remove_its_rows()
    {
        Array.ForEach<byte>([1, 2, 3], id => _bus.Do(Request(id)));
        _bus.Reload();
        _bus.Now += KeptRequests.KeptMs - 1;
        Assert.Equal(RememberRequest.Condition, _bus.Try(Request(1)).Rejection?.Condition);

        _bus.Now++;
        _bus.Do(Request(1));

        Assert.Equal((1, 1), (RowsIn(new(236)), RowsIn(new(237))));
    }

    [Fact]
    public void An_id_that_is_used_again_before_its_expired_row_is_removed_counts_for_another_week()
    {
        for (byte id = 1; id <= 20; id++)
        {
            _bus.Do(Request(id));
        }

        _bus.Now += KeptRequests.KeptMs;
        Array.ForEach<byte>([20, 21, 22, 23, 24, 25], id => _bus.Do(Request(id)));

        Assert.Equal(RememberRequest.Condition, _bus.Try(Request(20)).Rejection?.Condition);
        Assert.Equal((6, 6), (RowsIn(new(236)), RowsIn(new(237))));
    }

    private static RememberRequest Request(byte id) => new(new[] { id });

    private void Agree() => _bus.Do(new AgreeOnFormat(LogFormat.Known));

    private void Append(string key, params string[] ids)
    {
        var headers = ids.Select(id => new Dictionary<string, string> { ["actorcluster-request"] = id });
        _bus.Do(new Publish("t", [.. headers.Select(each => EventBus.EventOf(key) with { Headers = each })]));
    }

    private StreamPage PageOf(string key) => _bus.Ask<StreamPage>(new StreamQuery("t", key, 1, 1) { Requests = ["1", "2", "3"] });

    private string KnownIn(string key) => string.Join(' ', PageOf(key).KnownRequests);

    private int RowsIn(Table table) => _bus.State.Context.Store.Rows(table, [], []).Count();
}

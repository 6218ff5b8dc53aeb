using ActorCluster.Core;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;
using OperationResult = ActorCluster.Machine.Wire.OperationResult;

namespace ActorCluster.Tests.Events;

public sealed class WaitingMembersTests
{
    private readonly Log _log = new();
    private readonly TaskCompletionSource _news = new();
    private readonly WaitingMembers _members;

    public WaitingMembersTests() => _members = new WaitingMembers(_log, TimeProvider.System);

    [Fact]
    public async Task A_member_is_asked_for_once_right_behind_a_publish_to_its_topic()
    {
        var waiting = Wait();
        Publish("other", "t", "t");
        Assert.Equal(["Publish", "Publish", "Fetch", "Publish"], _log.Kinds);
        var answer = new Answer { Results = { new OperationResult { Fetched = new() } } };
        answer.Results[0].Fetched.Events.Add(item: new());
        _news.SetResult();
        _log.Answer.SetResult(answer);
        Assert.Same(answer, await waiting);
    }

    [Fact]
    public async Task A_member_is_asked_for_behind_a_commit_and_does_not_hear_of_its_conflict()
    {
        var waiting = Wait();
        var commit = _members.CommitAsync("t", [new() { Txn = new() }, new() { Publish = new() { Topic = "t" } }], default);
        Assert.Equal(["Txn", "Fetch"], _log.Kinds);
        _log.Answer.SetResult(Failures.Of(Failure.Types.Code.Conflict, "no"));
        _news.SetResult();
        Assert.Equal(Failure.Types.Code.Conflict, (await commit).Failure.Code);
        Assert.Null(await waiting);
    }

    [Theory]
    [InlineData(Failure.Types.Code.Unavailable, false)]
    [InlineData(Failure.Types.Code.OutcomeUnknown, true)]
    internal async Task A_member_hears_of_a_failure_only_if_it_may_hold_events(Failure.Types.Code code, bool isTold)
    {
        var (exclusive, waiting) = (Wait(), _members.WaitAsync("t", new Operation { TopicChange = new() }, _news.Task, default));
        Publish("t");
        _log.Answer.SetResult(Failures.Of(code, "no"));
        _news.SetResult();
        Assert.Null(await exclusive);
        Assert.Equal(isTold, await waiting is not null);
    }

    [Fact]
    public async Task A_member_that_has_stopped_waiting_is_handed_nothing()
    {
        _news.SetResult();
        Assert.Null(await Wait());
        Publish("t");
        Assert.Equal(["Publish"], _log.Kinds);
    }

    [Fact]
    public void Many_members_cost_a_publish_no_entries()
    {
        _ = (Wait(), Wait(), Wait(), Wait(), Wait());
        Publish("t");
        Assert.Equal(["Publish"], _log.Kinds);
    }

    private Task<Answer?> Wait() => _members.WaitAsync("t", new Operation { Fetch = new() }, _news.Task, default);

    private void Publish(params string[] topics) => Array.ForEach(
        topics, topic => _members.PublishAsync(topic, CommandBytes.Of(new Operation { Publish = new() { Topic = topic } }), default));

    private sealed class Log : IReplica
    {
        public NodeId Name => new("n1");

        public List<string> Kinds { get; } = [];

        public TaskCompletionSource<Answer> Answer { get; } = new();

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            Kinds.Add($"{Command.Parser.ParseFrom(command.Span).Operations[0].KindCase}");
            return Answer.Task;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken token) => throw new NotSupportedException();
    }
}

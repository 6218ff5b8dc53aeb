using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.StateMachine;
using Akka.Dispatch;
using Xunit;
using static ActorCluster.Tests.Seeded.SeededGroupChecks;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Each node's process runs a member of two groups while faults strike. A publisher repeats its batches, and some events always fail.
/// One more member takes the first two events and is silent until all others are done.
/// </summary>
internal sealed class SeededGroups(SeededCluster cluster, SeededGroupBug bug)
{
    private const string Topic = SeededGroupChecks.Topic;

    private const string Billing = "billing";
    private const string Mail = "mail";
    private const string Silent = "silent";
    private const string Poison = "poison";
    private const int Batches = 12;
    private const int BatchSize = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);
    private static readonly string[] Groups = [Billing, Mail];

    private readonly SeededLoop _loop = cluster.Loop;
    private readonly SeededGroupChecks _checks = new(cluster.Checks.Model);
    private long _silentGeneration;
    private int _batches;

    public void Run()
    {
        cluster.Checks.Decided = (_, command, result) => _checks.Decided(command, result);
        cluster.Network.Profile = NetworkProfile.Good;
        _loop.Begin(PrepareAsync);
        Assert.True(_loop.Run(() => _silentGeneration > 0 && cluster.Nodes.All(node => node.IsUp), Patience), "the groups begin");
        foreach (var node in cluster.Nodes)
        {
            node.Started = () => StartMembers(node);
            StartMembers(node);
        }

        cluster.Network.Profile = cluster.Profile.Network;
        _loop.Begin(PublishAsync);
        _loop.Begin(cluster.Faults.RunAsync);
        _loop.Run(() => _batches == Batches, TimeSpan.FromSeconds(15));
        cluster.Faults.End();
        Assert.True(_loop.Run(() => _batches == Batches && _checks.Groups is [{ Lag: 2 }, { Lag: 0 }], Patience), Progress);

        _loop.Begin(EndSilenceAsync);
        Assert.True(_loop.Run(() => _checks.Groups.All(group => group.Position == _checks.Events.Count), Patience), "all is done");
        Assert.Equal(2 + (Batches * BatchSize), _checks.Events.Count);
        foreach (var dead in Groups.Select(group => _checks.DeadLettersOf(group).ToList()))
        {
            Assert.Distinct(dead);
            Assert.All(_checks.Events.Where(each => each.Type == Poison), each => Assert.Contains(each.Offset.Value, dead));
        }
    }

    private static NewEvent EventOf(string type, string key, string id) => new(type, key, "1"u8.ToArray()) { MessageId = id };

    private async Task PrepareAsync()
    {
        await ChangeAsync(new ConfigureTopic(Topic, new() { DuplicateWindowMs = bug == SeededGroupBug.IdsAreForgotten ? 0 : 3_600_000 }));
        var options = new GroupOptions { RedeliverAfterMs = 2000, SessionTimeoutMs = 1000, MaxAttempts = 4, BackoffMs = 20 };
        await ChangeAsync(new ConfigureGroup(Topic, Billing, options));
        await ChangeAsync(new ConfigureGroup(Topic, Mail, options with { MaxAttempts = 2, BackoffMs = 0 }));
        await CallAsync(topics => topics.PublishAllAsync([new(Topic, [EventOf("", "held", "first"), EventOf("", "held", "second")])]));
        var receive = new ReceiveEvents(Topic, Billing, Silent, 2) { RedeliverAfterMs = 3_600_000 };
        _silentGeneration = (await CallAsync(topics => topics.Calls.ReceiveAsync(receive, TimeSpan.Zero, default))).Generation;
        if (bug == SeededGroupBug.HolderIsDismissed)
        {
            await ChangeAsync(new LeaveGroup(Topic, Billing, Silent));
        }
    }

    private async Task EndSilenceAsync()
    {
        if (bug == SeededGroupBug.GroupIsRewound)
        {
            await ChangeAsync(new SeekGroup(Topic, Mail, StartAt.First));
        }

        long[] held = bug == SeededGroupBug.MemberWorksBackwards ? [2, 1] : [1, 2];
        Array.ForEach(held, offset => _checks.Worked(Billing, offset));
        await ChangeAsync(new SettleEvents(Topic, Billing, Silent, _silentGeneration, Settlement.Acknowledge, held));
    }

    private async Task PublishAsync()
    {
        for (; _batches < Batches; _batches++)
        {
            await PauseAsync(400);
            var events = Enumerable.Range(_batches * BatchSize, BatchSize)
                .Select(number => EventOf(number % 11 == 0 ? Poison : "", number % 5 == 0 ? "" : $"k{_loop.Random.Next(16)}", $"{number}"))
                .ToList();
            for (var copies = _batches % 3 == 0 ? 2 : 1; copies > 0; copies--)
            {
                var first = (await CallAsync(topics => topics.PublishAllAsync([new(Topic, events)])))[0].First.Value;
                foreach (var (index, each) in events.Index())
                {
                    _checks.Saw(first + index + (bug == SeededGroupBug.OffsetsAreShifted ? 1 : 0), each.MessageId);
                }
            }
        }
    }

    private void StartMembers(SeededNode node)
    {
        var replica = node.Running!.Replica;
        var topics = replica.TopicService;
        if (bug == SeededGroupBug.NoMemberStandsIn)
        {
            replica.Intercept((command, _) => command.Has(LogKind.Receive) ? ReceiveOwnEventsAsync(replica, command) : null);
        }

        foreach (var group in Groups)
        {
            _loop.Post(node.Process, new ActionRunnable(async () => await ConsumeAsync(topics, group, node.Name.Name)));
        }
    }

    /// <summary>The member asks again at once, so each round takes some time.</summary>
    private async Task<ActorCluster.Machine.Wire.Answer> ReceiveOwnEventsAsync(Replica replica, ParsedCommand command)
    {
        await replica.Time.DelayAsync(100, default);
        var receive = TopicChangeTranslation.OperationOf((ReceiveEvents)command.Operations[0].Value);
        return await replica.Log.ExecuteAsync(CommandBytes.Of(replica.System.Scheduler.Now, receive), default);
    }

    private async Task ConsumeAsync(TopicService topics, string group, string member)
    {
        await foreach (var each in new ServiceGroupCalls(topics, Topic, group, member).Share(_loop.Random.Next(1, 6)))
        {
            _checks.Saw(each.Offset, each.MessageId ?? "");
            await PauseAsync(30);
            var fails = each.Type == Poison || _loop.Random.Next(10) == 0;
            if (!fails && bug != SeededGroupBug.MemberSkipsTheWork)
            {
                _checks.Worked(group, each.Offset);
            }

            try
            {
                await (fails ? each.RefuseAsync("failed") : each.AcknowledgeAsync());
            }
            catch (CommandFailedException lost) when (lost.Code == Code.Conflict)
            {
                _loop.Trace.Say(member, lost.Message);
            }
        }
    }

    private Task<TopicChanged> ChangeAsync(TopicChange change) => CallAsync(topics => topics.Calls.ChangeAsync(change, default));

    /// <summary>Repeats a call at any node until one answers.</summary>
    private async Task<T> CallAsync<T>(Func<TopicService, Task<T>> call)
        where T : class
    {
        for (; ; await PauseAsync(100))
        {
            try
            {
                if (cluster.AnyUp()?.Running is { } node && await _loop.Within(call(node.Topics), TimeSpan.FromSeconds(1)) is { } answer)
                {
                    return answer;
                }
            }
            catch (Exception failure) when (GroupCalls.IsPassing(failure))
            {
                _loop.Trace.Say($"a call is repeated: {failure.Message}");
            }
        }
    }

    private Task PauseAsync(int mostMs) => _loop.Delay(TimeSpan.FromMilliseconds(_loop.Random.Next(1, mostMs)));
}

/// <summary>A mistake that is planted in a run of shared groups, without telling the checks.</summary>
public enum SeededGroupBug
{
    None,
    MemberSkipsTheWork,
    MemberWorksBackwards,
    OffsetsAreShifted,
    HolderIsDismissed,
    IdsAreForgotten,
    GroupIsRewound,
    NoMemberStandsIn,
}

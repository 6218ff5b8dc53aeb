using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class BulkOrderTests
{
    private const int Large = 1_000_000;

    private readonly HandClock _clock = new();
    private readonly WaitingCommands _waiting;

    public BulkOrderTests() => _waiting = new(_clock);

    [Fact]
    public void A_small_command_is_bulk_only_while_a_bulk_command_of_its_subject_is_pending()
    {
        var subjects = new BulkSubjects();
        var large = Enter(Publish("orders", Large))!;
        var behind = Enter(Publish("orders", 1))!;
        Assert.Null(Enter(Publish("other", 1)));
        Assert.Null(Enter(Given.Command()));

        subjects.Leave(large);
        subjects.Leave(Assert.IsType<string[]>(Enter(Publish("orders", 1))));
        subjects.Leave(behind);
        Assert.Null(Enter(Publish("orders", 1)));

        string[]? Enter(ReadOnlyMemory<byte> command) => subjects.Enter(Admitted.Of(command), command.Length);
    }

    [Fact]
    public void A_small_command_follows_at_most_one_uncommitted_megabyte()
    {
        Add((Large, true), (Large, true), (10, true), (10, false));

        Assert.Equal([0, 3], Append());
        Assert.False(_waiting.HasBatch);
        _waiting.Pace.Committed(new(1));
        Assert.Equal([1, 2], Append());
        Assert.Equal(0, _waiting.Bytes);
    }

    [Fact]
    public void Small_commands_get_the_batch_after_a_bulk_one_but_cannot_starve_bulk()
    {
        Add((Large, true), (Large, true));
        Append();
        _waiting.Pace.Committed(new(1));
        Add((10, false));
        Assert.Equal([0], Append());

        Add((10, false));
        Assert.Equal([1, 0], Append());
    }

    [Fact]
    public void A_distant_majority_gets_more_bulk_at_a_time()
    {
        Add([.. Enumerable.Repeat((Large, true), 8)]);
        Append();
        _clock.HighResMonotonicClock += TimeSpan.FromMilliseconds(15);
        _waiting.Pace.Committed(new(1));

        Assert.Equal([1, 2, 3, 4], Append());
    }

    [Fact]
    public void A_large_command_is_named_in_place_and_copied_when_it_is_submitted_again()
    {
        var slabs = new PayloadSlabs();
        var command = CommandBytes.Of(DateTimeOffset.UnixEpoch, 1, [new byte[100_000]], slabs);
        var neighbour = slabs.Take(100_000);

        var first = CommandBytes.Named(command, new(1, -1), isStrict: true, slabs);
        var second = CommandBytes.Named(command, new(1, 3), isStrict: true, slabs);

        Assert.True(first.Span.Overlaps(command.Span));
        Assert.False(first.Span.Overlaps(neighbour.Span));
        Assert.Equal(-1, CommandBytes.NameOf(first.Span).Number);
        Assert.Equal(3, CommandBytes.NameOf(second.Span).Number);
        Assert.True(second.Span.StartsWith(command.Span));
    }

    [Fact]
    public Task Large_and_small_publishes_at_a_follower_keep_their_order() => PublishAtFollowerAsync("");

    [Fact, Long]
    public Task Pieces_also_travel_over_DotNetty() => PublishAtFollowerAsync("akka.remote.dot-netty.tcp.tcp-nodelay = on");

    private static async Task PublishAtFollowerAsync(string transport)
    {
        await using var cluster = await LocalCluster.StartAsync($$"""
            requests.timeout = 30s
            }
            {{transport}}
            actorcluster {
            """);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader).Replica;
        await Eventually.HoldsAsync("the format is agreed", () => follower.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        Assert.Null((await follower.ExecuteAsync(Publish("orders", 1), default)).Failure);

        var commands = Enumerable.Range(0, 12).Select(number => Publish("orders", number % 2 == 0 ? Large : 1)).ToList();
        var answers = await Task.WhenAll(commands.Select(command => follower.ExecuteAsync(command, default)));

        Assert.Equal(Enumerable.Range(2, 12), answers.Select(answer => (int)answer.EnsureSuccess().Results[0].Published.LastOffset));
    }

    private static ReadOnlyMemory<byte> Publish(string topic, int size) =>
        CommandBytes.Of(TopicService.OperationOf(new Publish(topic, [new NewEvent("", "", new byte[size])])));

    private void Add(params (int Size, bool IsBulk)[] commands)
    {
        foreach (var (number, (size, isBulk)) in commands.Index())
        {
            _waiting.Add(new(Given.N1, new(number, new byte[size]), isBulk));
        }
    }

    private List<long> Append()
    {
        var batch = _waiting.NextBatch(long.MaxValue);
        _waiting.Remove(batch);
        _waiting.Pace.Appended(new(1), batch.Where(command => command.IsBulk).Sum(command => command.Size));
        return batch.ConvertAll(command => command.Command.Number);
    }
}

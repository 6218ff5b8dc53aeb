using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Fills topics that lose events to retention, compaction, erasure and deletion, while members are killed and catch up. In the end all
/// nodes have the model's events, and hold nothing. If neither the budget nor a purge has cut the hold, no snapshot was sent.
/// </summary>
internal sealed class SeededCatchUp
{
    public const int AmpleBytes = 1 << 30;

    private const string People = "people";
    private const string Scratch = "scratch";

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);
    private static readonly (string Name, TopicOptions Options)[] Topics =
    [
        ("retained", new() { MaxEvents = 5 }),
        ("compacted", new() { Compact = true, MaxCompactionLagMs = 1000 }),
        (People, new() { IndexByKey = true }),
        (Scratch, new()),
    ];

    private readonly SeededCluster _cluster;
    private readonly SeededJournalUsers _users;
    private readonly Random _random;
    private bool _isOver;

    public SeededCatchUp(SeededCluster cluster)
    {
        _cluster = cluster;
        _random = cluster.Loop.Random;
        _users = new(cluster);
        foreach (var node in cluster.Nodes)
        {
            node.Features = [.. node.Features, _users];
        }
    }

    public void Begin() => _cluster.Loop.Begin(WriteAsync);

    public void Finish(TimeSpan timeout)
    {
        _isOver = true;
        List<SeededNode> differing = [.. _cluster.Nodes];
        _cluster.Loop.Begin(() => CompareAsync(differing));
        Demand.That(_cluster.Loop.Run(() => differing.Count == 0, timeout), $"a node has other events than the log says");

        var end = _cluster.Checks.Agreed;
        var isReleased = _cluster.Loop.Run(() => !_cluster.Nodes.Any(node => node.Running!.Replica.Log.Hold.Held?.After < end), timeout);
        Demand.That(isReleased, $"a node holds entries that all members have");
        if (_cluster.Profile is { HoldBytes: AmpleBytes, Purges: false })
        {
            Demand.That(_cluster.Checks.Installed + _users.Gaps == 0, $"held entries were missing, for a member or for the reader");
        }
    }

    private static string TextOf(QueryResult? result) =>
        string.Join(' ', ((EventsResult)result!).Events.Select(each => $"{each.Offset}:{Crc32C.Of(each.Data.Span)}"));

    private async Task CompareAsync(List<SeededNode> differing)
    {
        while (differing is [var node, ..])
        {
            await _cluster.Loop.Delay(TimeSpan.FromMilliseconds(20));
            var isSame = true;
            foreach (var (name, _) in Topics)
            {
                var query = new EventsQuery(name, Offset.First, int.MaxValue, int.MaxValue) { SkipsRemoved = true };
                var read = await node.Running!.ReadAsync(query, Consistency.Local, default);
                isSame &= TextOf(read.Result) == TextOf(_cluster.Checks.Model.Ask(query).Result);
            }

            differing.RemoveRange(0, isSame ? 1 : 0);
        }
    }

    private async Task WriteAsync()
    {
        Operation[] creations =
            [.. Topics.Select(topic => TopicChangeTranslation.OperationOf(new ConfigureTopic(topic.Name, topic.Options)))];
        var exist = false;
        for (var turn = 0; !_isOver; turn++)
        {
            if (!exist)
            {
                exist = await ExecuteAsync(creations) is not null;
            }
            else if (_random.Next(15) == 0)
            {
                await EraseAsync($"person-{turn}", Encoding.UTF8.GetBytes($"<secret {turn}>"));
            }
            else if (_random.Next(15) == 0)
            {
                await ExecuteAsync(TopicChangeTranslation.OperationOf(new DeleteTopic(Scratch)));
            }
            else
            {
                // Some events are so large that the hold has several pages.
                var data = new byte[_random.Next(10) == 0 ? 400 << 10 : _random.Next(1, 6000)];
                Array.Fill(data, (byte)turn);
                await PublishAsync(Topics[_random.Next(Topics.Length)].Name, $"k{_random.Next(3)}", data);
            }
        }
    }

    private async Task EraseAsync(string key, byte[] secret)
    {
        if (await PublishAsync(People, key, secret) is not null
            && await ExecuteAsync(WireOperations.Of(LogKind.Stream, ChangeCoding.Encode(new EraseStream(People, key)).Span)) is { } erased)
        {
            _users.LastErasure = (new(erased.Index), secret);
        }
    }

    private Task<Answer?> PublishAsync(string topic, string key, byte[] data) =>
        ExecuteAsync(TopicService.OperationOf(new Publish(topic, [new NewEvent("e", key, data)])));

    /// <returns>Null unless the command is known to have succeeded.</returns>
    private async Task<Answer?> ExecuteAsync(params Operation[] operations)
    {
        await _cluster.Loop.Delay(TimeSpan.FromMilliseconds(_random.Next(5, 60)));
        if (_cluster.Leader?.Running is not { } node)
        {
            return null;
        }

        var command = CommandBytes.Of(node.System.Scheduler.Now, operations);
        var answer = await _cluster.Loop.Within(node.Replica.ExecuteAsync(command, default), Timeout);
        Demand.That(answer?.Failure?.Code != Failure.Types.Code.Invalid, $"a command is invalid: {answer?.Failure}");
        return answer is { Failure: null } ? answer : null;
    }
}

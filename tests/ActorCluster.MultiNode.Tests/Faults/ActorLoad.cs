using ActorCluster.ActorStores.Wire;
using ActorCluster.Client.Wire;
using Google.Protobuf;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Makes the calls of a persistent actor's journal. Each node must replay every acknowledged event once, in order.</summary>
internal sealed class ActorLoad
{
    private const string Service = "/actorcluster.actors.Actors/";
    private const string Store = "faults";

    private readonly FaultCluster _cluster;
    private readonly string _id;
    private readonly Task<string?> _writer;
    private volatile bool _isStopping;
    private int _written;

    public ActorLoad(FaultCluster cluster, int round)
    {
        (_cluster, _id) = (cluster, $"round-{round}");
        _writer = WriteAsync();
    }

    /// <returns>The promise that was broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _isStopping = true;
        if (await _writer is { } refusal)
        {
            return $"event {_written + 1} of a persistent actor was refused: {refusal}";
        }

        foreach (var node in _cluster.Nodes)
        {
            var replayed = await ReplayAsync(node);
            if (!replayed.SequenceEqual(Enumerable.Range(1, _written).Select(BodyOf)))
            {
                return $"{node.Name} replays {replayed.Count} events, which are not the {_written} of a persistent actor";
            }
        }

        return null;
    }

    private ByteString BodyOf(int number) => ByteString.CopyFromUtf8($"{_id}/{number}");

    private async Task<string?> WriteAsync()
    {
        using var calls = _cluster.Calls();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await pace.WaitForNextTickAsync() && (!_isStopping || _written == 0))
        {
            var next = _written + 1;
            var append = new Append { Writer = 1, First = next, Last = next };
            append.Events.Add(new StoredEvent { SequenceNr = next, Body = BodyOf(next) });
            var changes = new Changes { Store = Store, Items = { new Change { Id = _id, Write = next, Append = append } } };
            var outcome = (await LowDisk.UntilRoomAsync(
                () => calls.CallAsync(Service + "Change", changes, Outcomes.Parser, Repetition.Idempotent, default))).Items[0];
            if (outcome.Code.Length == 0)
            {
                _written++;
            }
            else if (outcome.Code != ActorCluster.Client.ErrorCodes.NoSpace)
            {
                return outcome.Message;
            }
        }

        return null;
    }

    private async Task<List<ByteString>> ReplayAsync(FaultNode node)
    {
        using var calls = _cluster.Calls(node);
        List<ByteString> bodies = [];
        var request = new PageRequest { Store = Store, Id = _id, Through = long.MaxValue, Max = 100 };
        while (await calls.CallAsync(Service + "Read", request, PageReply.Parser, Repetition.Read, default) is { Events.Count: > 0 } page)
        {
            bodies.AddRange(page.Events.Select(each => each.Body));
            request.After = page.Events[^1].SequenceNr;
        }

        return bodies;
    }
}

using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>many-logs</c>: many Raft groups of the pure rules on three simulated nodes, with the default ticks. Disk and network take no time.
/// </summary>
internal sealed class ManyLogsCommand
{
    private const int TicksPerSecond = 50;
    private const int Seconds = 10;
    private const int Writers = 256;
    private const int Rounds = 100;

    private static readonly NodeId[] Names = [new("a"), new("b"), new("c")];
    private static readonly RaftOptions Options =
        new(15, 30, 7, 1 << 20, 16, 8 << 20, 256 << 20, 50, 1 << 20, new CompactionOptions(10_000, 64 << 20, 256 << 20, 1 << 20));

    private readonly Queue<(int Node, Input Input)> _inputs = [];
    private long _messages;
    private long _appends;

    public static Command Create()
    {
        var command = new Command("many-logs", "Simulates what many Raft groups in one cluster would cost");
        command.SetAction(_ => Array.ForEach([10_000, 1000, 100, 10, 1], count => new ManyLogsCommand().Measure(count)));
        return command;
    }

    private void Measure(int count)
    {
        var empty = GC.GetTotalMemory(forceFullCollection: true);
        var groups = Enumerable.Range(0, count).Select(Elect).ToList();
        var kilobytes = (GC.GetTotalMemory(forceFullCollection: true) - empty) / 1000 / Names.Length;
        _messages = 0;
        var clock = Stopwatch.StartNew();
        for (var turn = 0; turn < Seconds * TicksPerSecond * Names.Length; turn++)
        {
            groups.ForEach(group => Give(group, turn % Names.Length, Input.Tick.Instance));
        }

        var idle = $"{_messages / Seconds:N0} messages a second, {clock.Elapsed.TotalSeconds / Seconds / Names.Length:P2} of a core a node";
        (_messages, _appends) = (0, 0);
        var random = new Random(1);
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var batch in Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[256], Writers).GroupBy(_ => random.Next(count)))
            {
                Give(groups[batch.Key], 0, new Input.Proposed([.. batch]));
            }
        }

        Console.WriteLine($"{count:N0} groups: {kilobytes:N0} KB a node; idle {idle}; "
            + $"{Writers} writes take {_messages / Rounds} messages and {_appends / Rounds} appends");
    }

    private Role[] Elect(int seed)
    {
        var founding = Bootstrap.Events(new Configuration(Names));
        Role[] group = [.. Names.Select(name => Core.Raft.Raft.Start(name, PersistedState.Of(founding), null, Options, (ulong)seed))];
        while (group[0] is not Leader)
        {
            Give(group, 0, Input.Tick.Instance);
        }

        return group;
    }

    /// <summary>One input, and all that follows from it.</summary>
    private void Give(Role[] group, int node, Input input)
    {
        _inputs.Enqueue((node, input));
        while (_inputs.TryDequeue(out var next))
        {
            var output = group[next.Node].Step(next.Input);
            group[next.Node] = output.Next;
            if (output.Persist.Count > 0)
            {
                _appends++;
                _inputs.Enqueue((next.Node, new Input.Persisted(output.PersistedThrough)));
            }

            foreach (var (to, message) in output.Send.Concat(output.SendAfterPersist))
            {
                _messages++;
                _inputs.Enqueue((Array.IndexOf(Names, to), new Input.Received(Names[next.Node], message)));
            }
        }
    }
}

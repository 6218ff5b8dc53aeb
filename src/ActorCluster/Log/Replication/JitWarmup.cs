using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replication;

/// <summary>
/// Runs a leader's code once, in a small in-memory cluster. The runtime compiles code when it first runs, and all clients wait for a new
/// leader's first steps, so this warm-up compiles those steps in advance. It touches no state of the node.
/// </summary>
internal sealed class JitWarmup
{
    private static readonly NodeId[] Names = [new("a"), new("b"), new("c")];

    private readonly Dictionary<NodeId, Role> _roles = [];
    private readonly Queue<(NodeId To, Input Input)> _pendingInputs = new();
    private readonly RaftOptions _options;

    private JitWarmup(RaftOptions options)
    {
        _options = options;
        var initialMembers = new Configuration(Names);
        foreach (var name in Names)
        {
            var start = new ProcessStart(new Guid(name.Name[0], 0, 0, new byte[8]), name.Name[0]);
            var state = new PersistedState();
            state.Apply(state.KnownPeers.Start(start.DataId, start.Nonce));
            foreach (var journalEvent in Bootstrap.Events(initialMembers))
            {
                state.Apply(journalEvent);
            }

            _roles[name] = Core.Raft.Raft.Start(name, state, null, options, name.Name[0]);
        }
    }

    /// <summary>Elects a leader, appends, reads, transfers leadership, then loses the leader and elects another.</summary>
    /// <param name="options">The node's own Raft options.</param>
    /// <returns>The leaders, in order.</returns>
    public static IReadOnlyList<NodeId> Play(RaftOptions options)
    {
        var play = new JitWarmup(options);
        var (first, second, third) = (Names[0], Names[1], Names[2]);
        for (var tick = 0; tick <= options.MaxElectionTimeoutTicks && play._roles[first] is not Leader; tick++)
        {
            play.Give(first, Input.Tick.Instance);
        }

        List<NodeId> leaders = [.. play.Work()];
        play.Give(first, new Input.TransferRequested(second));
        leaders.AddRange(play.Work());
        play._roles.Remove(second);
        play.Give(first, new Input.PeerLost(second));
        play.Give(third, new Input.PeerLost(second));

        // The followers' promises to the lost leader have to expire first.
        for (var tick = 0; tick <= 2 * options.MaxElectionTimeoutTicks && !play._roles.Values.OfType<Leader>().Any(); tick++)
        {
            play.Give(third, Input.Tick.Instance);
            play.Give(first, Input.Tick.Instance);
        }

        leaders.AddRange(play.Work());
        return leaders;
    }

    /// <summary>Gives the leader commands, and lets each member ask for every kind of read.</summary>
    private IEnumerable<NodeId> Work()
    {
        foreach (var leader in _roles.Values.OfType<Leader>().ToList())
        {
            yield return leader.Self;
            for (var round = 1; round <= 2; round++)
            {
                Give(leader.Self, new Input.Proposed([new byte[1], new byte[1]]));
                foreach (var asking in Names.Where(_roles.ContainsKey))
                {
                    Give(asking, new Input.ReadRequested(round));
                    Give(asking, new Input.ReadRequested(round, MayUseLease: true));
                }

                for (var tick = 0; tick < _options.HeartbeatTicks; tick++)
                {
                    Give(leader.Self, Input.Tick.Instance);
                }
            }
        }
    }

    /// <summary>Delivers one input, and all inputs that result from it.</summary>
    private void Give(NodeId to, Input input)
    {
        _pendingInputs.Enqueue((to, input));
        while (_pendingInputs.TryDequeue(out var next))
        {
            if (_roles.TryGetValue(next.To, out var role))
            {
                Step(role, next.Input);
            }
        }
    }

    /// <summary>Disk and network take no time. Messages are serialized and deserialized, as between nodes.</summary>
    private void Step(Role role, Input input)
    {
        var output = role.Step(input);
        _roles[role.Self] = output.Next;
        if (output.Persist.Count > 0)
        {
            _pendingInputs.Enqueue((role.Self, new Input.Persisted(output.PersistedThrough)));
        }

        foreach (var (to, message) in output.Send.Concat(output.SendAfterPersist))
        {
            _pendingInputs.Enqueue((to, to == role.Self
                ? new Input.Received(role.Self, message)
                : new Input.Received(role.Self, Travelled(message), role.Identity)));
        }
    }

    private static RaftMessage Travelled(RaftMessage message)
    {
        var reader = new CompactReader(CompactWriter.Encode(message, MessageCoding.Write));
        return MessageCoding.Read(ref reader);
    }
}

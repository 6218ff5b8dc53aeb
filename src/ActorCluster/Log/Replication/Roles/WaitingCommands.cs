using ActorCluster.Core;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Replication.Roles;

internal sealed record WaitingCommand(NodeId Origin, ForwardedCommand Command, bool IsBulk)
{
    public int Size => Command.Bytes.Length;
}

/// <summary>
/// The commands that a leader has not appended yet. They leave in the order of their arrival, but small ones pass the bulk commands that
/// the pace holds back.
/// </summary>
internal sealed class WaitingCommands(Akka.Actor.ITimeProvider clock)
{
    private readonly List<WaitingCommand> _commands = [];
    private int _smallCount;
    private bool _hasSentBulk;

    public BulkPace Pace { get; } = new(clock);

    public long Bytes { get; private set; }

    public IReadOnlyList<WaitingCommand> All => _commands;

    public bool HasBatch => _smallCount > 0 || (_commands.Count > 0 && Pace.HasRoomFor(0, _commands[0].Size));

    public void Add(WaitingCommand command)
    {
        _commands.Add(command);
        Bytes += command.Size;
        _smallCount += command.IsBulk ? 0 : 1;
    }

    /// <summary>Chooses the next batch. Its commands stay here until <see cref="Remove"/>.</summary>
    public List<WaitingCommand> NextBatch(long maxBytes)
    {
        List<WaitingCommand> batch = [];
        var bytes = 0L;
        var bulkBytes = 0L;

        // Small commands that have waited behind bulk do not also share a commit with more of it.
        var takesBulk = _smallCount == 0 || !_hasSentBulk;
        foreach (var command in _commands)
        {
            takesBulk &= !command.IsBulk || Pace.HasRoomFor(bulkBytes, command.Size);
            if (command.IsBulk && !takesBulk)
            {
                continue;
            }

            bytes += command.Size;
            if (batch.Count > 0 && bytes > maxBytes)
            {
                break;
            }

            bulkBytes += command.IsBulk ? command.Size : 0;
            batch.Add(command);
        }

        return batch;
    }

    /// <summary>Removes the first commands of a batch.</summary>
    public void Remove(List<WaitingCommand> appended)
    {
        _hasSentBulk = appended.Exists(command => command.IsBulk);
        var removed = 0;
        for (var i = 0; i < _commands.Count; i++)
        {
            var command = _commands[i];
            _commands[i - removed] = command;
            if (removed < appended.Count && ReferenceEquals(command, appended[removed]))
            {
                Bytes -= command.Size;
                _smallCount -= command.IsBulk ? 0 : 1;
                removed++;
            }
        }

        _commands.RemoveRange(_commands.Count - removed, removed);
    }
}

using ActorCluster.Workflows.Items;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// The conditions that a worker has found unmet, by their waits' tickets. With them, one turn can look for all waiters of a stream. They
/// are never needed: a wait that is missing here gets a turn of its own. Thread-safe.
/// </summary>
internal sealed class HeldConditions
{
    private const long MaxBytes = 64 << 20;
    private const int BytesOfCondition = 512;

    /// <summary>A function that captures a variable may keep its whole replay alive. A live execution has no such bound.</summary>
    private const int BytesOfReplay = 8 << 10;
    private const int BytesPerByteOfHistory = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, LinkedListNode<Held>> _byTicket = [];

    /// <summary>The oldest is first.</summary>
    private readonly LinkedList<Held> _byUse = [];

    /// <summary>The latest instance that has looked at a stream, by hashes. A collision only costs a turn.</summary>
    private readonly (int Stream, int Instance)[] _lastLookers = new (int, int)[4096];

    public long Bytes { get; private set; }

    /// <summary>Holds the condition of a turn's wait if other instances wait for its stream too.</summary>
    public void Offer(DueLook look, RunningTurn turn)
    {
        var condition = look.Wait.Condition;
        var isShared = IsShared(condition, turn.InstanceId) || look.Seen.Count > 1;
        if (look.Ticket == 0 || !isShared)
        {
            return;
        }

        var bytes = BytesOfCondition + (sizeof(char) * (long)condition.Key.Length);
        if (!condition.Captures)
        {
            Put(new(look.Ticket, condition, bytes));
        }
        else if (turn.Live is null)
        {
            Put(new(look.Ticket, condition, bytes + BytesOfReplay + (BytesPerByteOfHistory * (long)turn.Request.CalculateSize())));
        }
    }

    public void Put(Held held)
    {
        lock (_gate)
        {
            Take(held.Ticket);
            _byTicket.Add(held.Ticket, _byUse.AddLast(held));
            Bytes += held.Bytes;
            while (Bytes > MaxBytes)
            {
                Take(_byUse.First!.Value.Ticket);
            }
        }
    }

    /// <summary>A condition is out while it runs, so one that hangs does that for no second turn of another instance.</summary>
    public Held? Take(long ticket)
    {
        lock (_gate)
        {
            if (!_byTicket.Remove(ticket, out var node))
            {
                return null;
            }

            _byUse.Remove(node);
            Bytes -= node.Value.Bytes;
            return node.Value;
        }
    }

    private bool IsShared(StateCondition condition, string instanceId)
    {
        var looker = (Stream: HashCode.Combine(condition.Topic, condition.Key), Instance: instanceId.GetHashCode(StringComparison.Ordinal));
        lock (_gate)
        {
            ref var last = ref _lastLookers[(uint)looker.Stream % _lastLookers.Length];
            var isShared = last.Stream == looker.Stream && last.Instance != looker.Instance;
            last = looker;
            return isShared;
        }
    }

    /// <param name="Ticket">Its wait's ticket.</param>
    /// <param name="Condition">The condition.</param>
    /// <param name="Bytes">An estimate of the memory that it keeps alive.</param>
    public sealed record Held(long Ticket, StateCondition Condition, long Bytes);
}

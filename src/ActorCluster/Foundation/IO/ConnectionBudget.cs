namespace ActorCluster.IO;

/// <summary>
/// The file descriptors that clients' connections may use, for all listeners of a process together. Everything else comes first: if stores
/// or the application need more, connections are closed. Connections that have never sent a byte are the first to go.
/// </summary>
/// <param name="maxConnections">The limit while the rest of the process needs little.</param>
/// <param name="maxDescriptors">How many descriptors the process should use in all.</param>
/// <param name="countDescriptors">Counts those in use, connections included; null if that is not possible now.</param>
internal sealed class ConnectionBudget(long maxConnections, long maxDescriptors, Func<long?> countDescriptors)
{
    /// <summary>So many connections are always allowed, so that an operator can reach the node.</summary>
    private const int MinConnections = 16;

    private readonly Lock _gate = new();

    // Both have the oldest first.
    private readonly LinkedList<Slot> _silent = [];
    private readonly LinkedList<Slot> _active = [];

    private long _otherDescriptors;
    private long _nextCountMs;

    public static ConnectionBudget OfProcess { get; } = new(OpenFiles.ForClients, OpenFiles.ForAll, OpenFiles.Count);

    /// <summary>How many connections may be open now.</summary>
    public long Limit => Math.Min(maxConnections, Math.Max(MinConnections, maxDescriptors - Volatile.Read(ref _otherDescriptors)));

    private int Open => _silent.Count + _active.Count;

    /// <summary>Admits a connection, if necessary in place of the oldest silent one.</summary>
    /// <param name="listener">The listener that has accepted it.</param>
    /// <param name="close">Closes it, if its descriptor is needed later.</param>
    /// <returns>Null if there is no room.</returns>
    public Slot? TryAdmit(Listener listener, Action close)
    {
        Slot? slot = null;
        Slot? evicted = null;
        lock (_gate)
        {
            // The last slots are for listeners that have few, so that clients of one protocol cannot lock out probes or another protocol.
            var few = Math.Min(Limit / 8, 32);
            var hasRoom = Open < (listener.Open < few ? Limit : Limit - (2 * few));
            if (!hasRoom && _silent.First is { } oldest)
            {
                evicted = oldest.Value;
                Remove(evicted);
            }

            if (hasRoom || evicted is not null)
            {
                slot = new Slot(this, listener, close);
                _silent.AddLast(slot.Node);
                listener.Open++;
            }
        }

        evicted?.Evict();
        if (slot is null)
        {
            listener.OnShortage();
        }

        return slot;
    }

    /// <summary>Call it regularly. Counts the descriptors, at most once a second, and closes connections if too few are free.</summary>
    public void Review()
    {
        if (Environment.TickCount64 >= Volatile.Read(ref _nextCountMs))
        {
            Rebalance();
        }
    }

    /// <summary>Call it before opening several files. It counts the descriptors only if they may run short.</summary>
    public void MakeRoom(int descriptors)
    {
        Interlocked.Add(ref _otherDescriptors, descriptors);
        if (Open > Limit)
        {
            Rebalance(descriptors);
        }
    }

    private void Rebalance(int expected = 0)
    {
        Volatile.Write(ref _nextCountMs, Environment.TickCount64 + 1000);
        var openBefore = Open;
        var counted = countDescriptors();
        List<Slot> evicted = [];
        lock (_gate)
        {
            if (counted is { } descriptors)
            {
                // Connections that came or went during the count must not pass for other descriptors.
                Volatile.Write(ref _otherDescriptors, descriptors - Math.Max(openBefore, Open) + expected);
            }

            while (Open > Limit)
            {
                evicted.Add((_silent.First ?? _active.Last)!.Value);
                Remove(evicted[^1]);
            }
        }

        evicted.ForEach(slot => slot.Evict());
    }

    private void Remove(Slot slot)
    {
        if (slot.Node.List is { } list)
        {
            list.Remove(slot.Node);
            slot.Owner.Open--;
        }
    }

    /// <summary>One listening address.</summary>
    /// <param name="OnShortage">Called when one of its connections is refused or closed for lack of descriptors.</param>
    internal sealed record Listener(Action OnShortage)
    {
        public int Open { get; set; }
    }

    /// <summary>One connection's place in the budget. Dispose it when the connection has closed.</summary>
    internal sealed class Slot : IDisposable
    {
        private readonly ConnectionBudget _budget;
        private readonly Action _close;

        public Slot(ConnectionBudget budget, Listener owner, Action close)
        {
            _budget = budget;
            _close = close;
            Owner = owner;
            Node = new(this);
        }

        public Listener Owner { get; }

        public LinkedListNode<Slot> Node { get; }

        /// <summary>The client has sent something.</summary>
        public void MarkActive()
        {
            lock (_budget._gate)
            {
                if (Node.List == _budget._silent)
                {
                    _budget._silent.Remove(Node);
                    _budget._active.AddLast(Node);
                }
            }
        }

        public void Evict()
        {
            _close();
            Owner.OnShortage();
        }

        public void Dispose()
        {
            lock (_budget._gate)
            {
                _budget.Remove(this);
            }
        }
    }
}

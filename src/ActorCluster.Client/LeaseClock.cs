using System.Diagnostics;

namespace ActorCluster.Client;

/// <summary>
/// Tells leases that their time is over, on a thread of its own: a starved thread pool stops their renewals, and would stop a timer too.
/// </summary>
internal static class LeaseClock
{
    private static readonly object Gate = new();
    private static readonly HashSet<KeyLease> Leases = [];
    private static readonly Stopwatch Time = Stopwatch.StartNew();
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

    /// <summary>With many leases, looks at all of them would otherwise follow each other without a pause.</summary>
    private static readonly TimeSpan LostEarlyBy = TimeSpan.FromMilliseconds(20);

    private static Thread? _thread;
    private static TimeSpan _nextLook;

    public static void Add(KeyLease lease)
    {
        lock (Gate)
        {
            Leases.Add(lease);
            if (_thread is null)
            {
                _thread = new Thread(Run) { IsBackground = true, Name = "ActorCluster leases" };
                _thread.UnsafeStart();
            }
            else if (lease.Left < _nextLook - Time.Elapsed)
            {
                Monitor.Pulse(Gate);
            }
        }
    }

    public static bool Remove(KeyLease lease)
    {
        lock (Gate)
        {
            return Leases.Remove(lease);
        }
    }

    private static void Run()
    {
        lock (Gate)
        {
            while (true)
            {
                Leases.Where(lease => lease.Left <= LostEarlyBy).ToList().ForEach(lease => lease.GiveUp());
                var wait = Leases.Select(lease => lease.Left).Append(LongestWait).Min();
                _nextLook = Time.Elapsed + wait;
                Monitor.Wait(Gate, wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
            }
        }
    }
}

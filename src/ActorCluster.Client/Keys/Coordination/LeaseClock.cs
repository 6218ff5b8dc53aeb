using System.Diagnostics;

namespace ActorCluster.Client.Keys.Coordination;

/// <summary>
/// Tells leases that their time is over, on a thread of its own: a starved thread pool stops their renewals, and would stop a timer too.
/// </summary>
internal static class LeaseClock
{
    private static readonly object Gate = new();
    private static readonly HashSet<KeyLease> Leases = [];
    private static readonly Stopwatch Time = Stopwatch.StartNew();
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

    /// <summary>Leaves time to cancel, and lets one look at all leases serve those that end at about the same time.</summary>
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
            else if (lease.Left - LostEarlyBy < _nextLook - Time.Elapsed)
            {
                Monitor.Pulse(Gate);
            }
        }
    }

    public static void Remove(KeyLease lease)
    {
        lock (Gate)
        {
            Leases.Remove(lease);
        }
    }

    private static void Run()
    {
        while (true)
        {
            WaitForDue().ForEach(lease => lease.GiveUp());
        }
    }

    private static List<KeyLease> WaitForDue()
    {
        lock (Gate)
        {
            var wait = Leases.Select(lease => lease.Left - LostEarlyBy).Append(LongestWait).Min();
            _nextLook = Time.Elapsed + wait;
            Monitor.Wait(Gate, wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
            return [.. Leases.Where(lease => lease.Left <= 2 * LostEarlyBy)];
        }
    }
}

using System.CommandLine;
using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Faults;

namespace ActorCluster.Benchmarks;

/// <summary><c>recovery events</c>: what a catch-up, a backup and a restore cost on disks that are three quarters full.</summary>
internal static class EventRecoveryCommand
{
    public static Command Create()
    {
        var stored = new Option<int>("--megabytes") { Description = "The events that all members have", DefaultValueFactory = _ => 2048 };
        var missed = new Option<int>("--missed") { Description = "The megabytes that a follower misses", DefaultValueFactory = _ => 50 };
        var sql = new Option<bool>("--sql") { Description = "Use the SQL journal" };
        var streams = new Option<bool>("--streams") { Description = "Use events of 1 KiB in streams, on disks that also fit their index" };
        var command = new Command("events", "Checks catch-up and restore on nearly full disks. Needs root, and memory for the disks")
        {
            stored, missed, sql, streams,
        };
        command.SetAction(async (parsed, _) =>
        {
            var clock = Stopwatch.StartNew();
            await using var recovery = new FullDiskRecovery(parsed.GetValue(stored), parsed.GetValue(missed), Report)
            {
                DiskMegabytes = DiskFor(parsed.GetValue(stored), parsed.GetValue(missed), parsed.GetValue(streams)),
                HasStreams = parsed.GetValue(streams),
            };
            await recovery.FillAsync(parsed.GetValue(sql) ? FaultCluster.SqlJournal : "");
            await recovery.CatchUpAsync("within the hold", deletesTopic: false);
            await recovery.CatchUpAsync("within the hold, after a deletion", deletesTopic: true);
            await recovery.RestartWithAsync(FullDiskRecovery.NoHold);
            await recovery.CatchUpAsync("beyond the hold", deletesTopic: false);
            await recovery.CatchUpAsync("beyond the hold, after a deletion", deletesTopic: true);
            await recovery.BackUpAndRestoreAsync();

            void Report(string line) => Console.WriteLine($"{clock.Elapsed.TotalSeconds,4:F0} s  {line}");
        });
        return command;
    }

    /// <summary>A quarter is free. A small disk gets more, because the node's reserve and the four steps need that much.</summary>
    private static int DiskFor(int storedMegabytes, int missedMegabytes, bool hasStreams)
    {
        var atEnd = storedMegabytes + (4 * missedMegabytes);
        if (hasStreams)
        {
            // The node also reserves room to compact the index, and its snapshots keep replaced tables.
            return (atEnd * 5 / 2) + Math.Min(atEnd * 5 / 4, 1024) + 450;
        }

        return Math.Max(storedMegabytes * 4 / 3, Math.Min(atEnd + 450, (atEnd * 4 / 3) + 60));
    }
}

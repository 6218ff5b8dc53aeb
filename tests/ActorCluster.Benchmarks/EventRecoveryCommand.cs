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
            var exitCode = 0;

            // SQLite's file keeps the size that it had with the held entries.
            var journalMegabytes = parsed.GetValue(sql) ? 2 * parsed.GetValue(missed) : 0;
            await using var recovery = new FullDiskRecovery(parsed.GetValue(stored), parsed.GetValue(missed), Report)
            {
                DiskMegabytes = DiskFor(parsed.GetValue(stored) + journalMegabytes, parsed.GetValue(missed), parsed.GetValue(streams)),
                HasStreams = parsed.GetValue(streams),
                OnExcess = Fail,
            };
            try
            {
                await RunAsync(recovery, parsed.GetValue(sql) ? FaultCluster.SqlJournal : "");
            }
            catch (Exception failure)
            {
                Fail($"{failure}");
                recovery.Diagnose().ToList().ForEach(Console.Error.WriteLine);
            }

            return exitCode;

            void Fail(string problem)
            {
                exitCode = 1;
                Report($"FAILED: {problem}");
            }

            void Report(string line) => Console.WriteLine($"{clock.Elapsed.TotalSeconds,4:F0} s  {line}");
        });
        return command;
    }

    private static async Task RunAsync(FullDiskRecovery recovery, string settings)
    {
        await recovery.FillAsync(settings);
        await recovery.CatchUpAsync("within the hold", deletesTopic: false);
        await recovery.CatchUpAsync("within the hold, after a deletion", deletesTopic: true);
        await recovery.RestartWithAsync(FullDiskRecovery.NoHold);
        await recovery.CatchUpAsync("beyond the hold", deletesTopic: false);
        await recovery.CatchUpAsync("beyond the hold, after a deletion", deletesTopic: true);
        await recovery.BackUpAndRestoreAsync();
    }

    /// <summary>A quarter is free. A small disk gets more, because the node's reserve and the four steps need that much.</summary>
    private static int DiskFor(int storedMegabytes, int missedMegabytes, bool hasStreams)
    {
        var atEnd = storedMegabytes + (4 * missedMegabytes);
        if (hasStreams)
        {
            // Snapshots and transfers keep the tables that a compaction replaces. The node wants its reserves even then.
            var index = atEnd * 5 / 4;
            return atEnd + (2 * index) + Math.Min(index, 1024) + 450;
        }

        return Math.Max(storedMegabytes * 4 / 3, Math.Min(atEnd + 450, (atEnd * 4 / 3) + 60));
    }
}

using System.CommandLine;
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
        var command = new Command("events", "Checks catch-up and restore on nearly full disks. Needs root, and memory for the disks")
        {
            stored, missed, sql,
        };
        command.SetAction(async (parsed, _) =>
        {
            await using var recovery = new FullDiskRecovery(parsed.GetValue(stored), parsed.GetValue(missed), Console.WriteLine)
            {
                DiskMegabytes = DiskFor(parsed.GetValue(stored), parsed.GetValue(missed)),
            };
            await recovery.FillAsync(parsed.GetValue(sql) ? FaultCluster.SqlJournal : "");
            await recovery.CatchUpAsync("within the hold", deletesTopic: false);
            await recovery.CatchUpAsync("within the hold, after a deletion", deletesTopic: true);
            await recovery.RestartWithAsync(FullDiskRecovery.NoHold);
            await recovery.CatchUpAsync("beyond the hold", deletesTopic: false);
            await recovery.CatchUpAsync("beyond the hold, after a deletion", deletesTopic: true);
            await recovery.BackUpAndRestoreAsync();
        });
        return command;
    }

    /// <summary>A quarter is free. A small disk gets more, because the node's reserve and the four steps need that much.</summary>
    private static int DiskFor(int storedMegabytes, int missedMegabytes)
    {
        var atEnd = storedMegabytes + (4 * missedMegabytes);
        return Math.Max(storedMegabytes * 4 / 3, Math.Min(atEnd + 450, (atEnd * 4 / 3) + 60));
    }
}

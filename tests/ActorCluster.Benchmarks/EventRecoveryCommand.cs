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
            await using var recovery = new FullDiskRecovery(parsed.GetValue(stored), parsed.GetValue(missed), Console.WriteLine);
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
}

using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>subscribe --group</c>: a member that acknowledges what was read from its output.</summary>
/// <param name="group">The way to the group, which gives each event as JSON.</param>
/// <param name="printer">The output.</param>
/// <param name="ending">Ends the waiting for events.</param>
/// <param name="cancellation">Ends everything.</param>
internal sealed class PrintingMember(GroupCalls group, EventPrinter printer, CancellationToken ending, CancellationToken cancellation)
{
    /// <summary>The node's own time is not known. With a slow reader, an exclusive member acknowledges after half of this.</summary>
    private static readonly TimeSpan AssumedHold = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(1.5);

    /// <summary>Gets all events of the group, in order.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ConsumeAsync()
    {
        var member = new GroupMember(group, AssumedHold, TimeProvider.System);
        try
        {
            while (!printer.IsDone && !ending.IsCancellationRequested)
            {
                var seen = 0L;

                // A member that holds events is handed all of them again, whatever it asks for.
                foreach (var each in (await member.FetchAsync(printer.Left, ending)).TakeWhile(_ => !printer.IsDone))
                {
                    seen = await printer.PrintAsync(each.Data.ToStringUtf8(), cancellation) ? each.Offset : seen;
                }

                await (seen > 0 ? member.AcknowledgeAsync(seen, cancellation) : Task.CompletedTask);
            }

            return ExitCodes.Ok;
        }
        finally
        {
            await member.ReleaseAsync();
        }
    }

    /// <summary>Shares the group's events with other members.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ShareAsync()
    {
        // Not disposed: a signal's thread may still use it.
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ending, stop.Token);
        var running = ReceiveAsync(waiting.Token, stop.Token);
        var exitCode = ExitCodes.Ok;
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => LeaveBeforeExit(130));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => LeaveBeforeExit(143));
        try
        {
            await running;
        }
        catch (OperationCanceledException) when (exitCode != ExitCodes.Ok)
        {
            // The signal ends the process.
        }

        return exitCode;

        // Otherwise the other members would wait for this one's keys until its session ends.
        void LeaveBeforeExit(int codeOfSignal)
        {
            exitCode = codeOfSignal;
            stop.Cancel();
            Task.WaitAny([running], LeaveWithin);
        }
    }

    private static void WarnOfLoss() =>
        Stdio.Error.WriteLine("the group has taken events back from this member; they may be printed again");

    private static void Failed(Exception cause)
    {
        if (cause is not ActorClusterException { Code: ErrorCodes.Conflict })
        {
            ExceptionDispatchInfo.Throw(cause); // The output has failed, and not the event.
        }

        WarnOfLoss();
    }

    private async Task ReceiveAsync(CancellationToken waiting, CancellationToken stop)
    {
        var receiver = new GroupReceiver(group, TimeProvider.System, () => printer.Left) { ReleasesOnLeave = true, Lost = WarnOfLoss };
        await foreach (var each in receiver.ReceiveAsync(waiting))
        {
            await new HandlerLoop(_ => PrintAsync(each, stop), Failed).RunAsync(each, waiting);
            if (printer.IsDone)
            {
                return;
            }
        }
    }

    private async Task PrintAsync(ReceivedEvent each, CancellationToken stop)
    {
        if (!await printer.PrintAsync(each.RawData.ToString(), stop))
        {
            throw new OperationCanceledException("the output's reader has gone");
        }

        // The handler's loop acknowledges the last event, and waits for that.
        if (!printer.IsDone)
        {
            each.Acknowledge();
        }
    }
}

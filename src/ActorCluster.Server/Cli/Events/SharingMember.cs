using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli;

/// <summary><c>subscribe --group</c>: a member that shares a group's events, and acknowledges what was read from its output.</summary>
internal sealed class SharingMember(ClusterCalls nodes, string path, string member, EventPrinter printer)
{
    private const int AcknowledgeWithinMs = 5000;

    private static readonly TimeSpan LongestExtension = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(1.5);

    private readonly List<long> _printed = [];
    private readonly ClusterCalls _quiet = nodes with { OnRetry = null };
    private long _generation;

    /// <param name="from">Where the group begins if it is new.</param>
    /// <param name="ending">Ends the waiting for events.</param>
    /// <param name="cancellation">Ends everything.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string from, CancellationToken ending, CancellationToken cancellation)
    {
        // Not disposed: a signal's thread may still use it.
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ending, stop.Token);
        var running = ReceiveAsync(from, waiting.Token, stop.Token);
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

    private async Task ReceiveAsync(string from, CancellationToken ending, CancellationToken cancellation)
    {
        try
        {
            // Once the reader has gone, a settlement gets one attempt, and another when the member leaves.
            var settling = nodes with { OnRetry = nodes.OnRetry + ((_, _) => ending.ThrowIfCancellationRequested()) };
            var group = new GroupCalls(nodes, path, member);
            while (!printer.IsDone)
            {
                var received = await group.ReceiveAsync(printer.Left, isFirst: _generation == 0, from, ending);
                await SettleAsync(settling, "release", await TakeAsync(received, cancellation), cancellation);
                await AcknowledgeAsync(settling, cancellation);
            }
        }
        finally
        {
            await LeaveAsync();
        }
    }

    /// <returns>The offsets that were not printed.</returns>
    private async Task<List<long>> TakeAsync(JsonElement received, CancellationToken cancellation)
    {
        _generation = received.GetProperty("generation").GetInt64();
        var holdMs = received.GetProperty("redeliverAfterMs").GetInt64();
        using var printing = new CancellationTokenSource(LongestExtension);
        var extending = holdMs > 0 ? ExtendAsync(holdMs, printing.Token) : Task.CompletedTask;
        try
        {
            return await PrintAsync(received, cancellation);
        }
        finally
        {
            await printing.CancelAsync();
            await extending;
        }
    }

    /// <summary>Keeps the events while the reader of the output is slow.</summary>
    private async Task ExtendAsync(long delayMs, CancellationToken printing)
    {
        try
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1 + (delayMs / 3)), printing);
                var body = new { member, generation = _generation, upTo = long.MaxValue, delayMs };
                await PostAsync(_quiet with { RetryFor = LongestExtension }, "extend", body, printing);
            }
        }
        catch (Exception e) when (e is ActorClusterException or OperationCanceledException)
        {
            // If the events are lost by this, their acknowledgement says so.
        }
    }

    private async Task<List<long>> PrintAsync(JsonElement received, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        List<long> rest = [];
        foreach (var each in received.GetProperty("events").EnumerateArray())
        {
            var offset = each.GetProperty("offset").GetInt64();
            var isLate = rest.Count > 0 || (_printed.Count > 0 && Stopwatch.GetElapsedTime(began).TotalMilliseconds > AcknowledgeWithinMs);
            (!isLate && await printer.PrintAsync(each.GetRawText(), cancellation) ? _printed : rest).Add(offset);
        }

        return rest;
    }

    private async Task AcknowledgeAsync(ClusterCalls calls, CancellationToken cancellation)
    {
        await SettleAsync(calls, "complete", _printed, cancellation);
        _printed.Clear();
    }

    private async Task SettleAsync(ClusterCalls calls, string verb, List<long> offsets, CancellationToken cancellation)
    {
        try
        {
            if (offsets.Count > 0)
            {
                await PostAsync(calls, verb, new { member, generation = _generation, offsets }, cancellation);
            }
        }
        catch (ActorClusterException fenced) when (fenced.Code == ErrorCodes.Conflict)
        {
            await Stdio.Error.WriteLineAsync("the group has taken events back from this member; they may be printed again");
        }
    }

    private async Task LeaveAsync()
    {
        if (_generation == 0)
        {
            return;
        }

        using var patience = new CancellationTokenSource(LeaveWithin);
        try
        {
            await AcknowledgeAsync(_quiet, patience.Token);
            await PostAsync(_quiet, "leave", new { member }, patience.Token);
        }
        catch (Exception e) when (e is ActorClusterException or OperationCanceledException)
        {
            // The group dismisses the member when its time is over.
        }
    }

    private Task<JsonElement> PostAsync(ClusterCalls calls, string verb, object body, CancellationToken cancellation) => calls.SendAsync(
        new ApiRequest(HttpMethod.Post, $"{path}/{verb}", JsonSerializer.SerializeToUtf8Bytes(body)), Repetition.Idempotent, cancellation);
}

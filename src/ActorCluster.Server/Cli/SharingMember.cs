using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>subscribe --group</c>: a member that shares a group's events, and acknowledges what was read from its output.</summary>
internal sealed class SharingMember(Reconnection nodes, string path, string member, EventPrinter printer)
{
    private const int AcknowledgeWithinMs = 5000;

    private static readonly TimeSpan LongestExtension = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(1.5);

    private readonly List<long> _printed = [];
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
            for (var rejoin = true; !printer.IsDone || _printed.Count > 0;)
            {
                try
                {
                    if (_printed.Count > 0)
                    {
                        await AcknowledgeAsync(cancellation);
                        continue;
                    }

                    var waitMs = rejoin ? 0 : nodes.LongestWaitMs;
                    var request = new { member, max = printer.Left, waitMs, rejoin, create = _generation == 0, from, onePerKey = false };
                    var received = await PostAsync("receive", request, mayBeFenced: false, ending);
                    await TakeAsync(received, cancellation);
                    rejoin = false;
                    await nodes.LeaveIfCutOffAsync(received, ending);
                }
                catch (Exception e) when (nodes.GoesOnAfter(e))
                {
                    rejoin = true;
                    await nodes.MoveOnAsync(e.Message, ending);
                }
            }
        }
        finally
        {
            await LeaveAsync();
        }
    }

    private async Task TakeAsync(JsonElement received, CancellationToken cancellation)
    {
        _generation = received.GetProperty("generation").GetInt64();
        var holdMs = received.GetProperty("redeliverAfterMs").GetInt64();
        using var printing = new CancellationTokenSource(LongestExtension);
        var extending = holdMs > 0 ? ExtendAsync(holdMs, printing.Token) : Task.CompletedTask;
        try
        {
            await PrintAsync(received, cancellation);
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
                try
                {
                    await PostAsync("extend", new { member, generation = _generation, upTo = long.MaxValue, delayMs }, false, printing);
                }
                catch (Exception e) when (e is IOException or HttpRequestException or ActorCluster.Client.Wire.UnreachableException
                    or GrpcException { Code: GrpcStatusCode.DeadlineExceeded })
                {
                    nodes.MoveOn(); // The next extension is still in time.
                }
            }
        }
        catch (Exception e) when (e is GrpcException or OperationCanceledException)
        {
            // If the events are lost by this, their acknowledgement says so.
        }
    }

    private async Task PrintAsync(JsonElement received, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        List<long> rest = [];
        foreach (var each in received.GetProperty("events").EnumerateArray())
        {
            var offset = each.GetProperty("offset").GetInt64();
            var isLate = rest.Count > 0 || (_printed.Count > 0 && Stopwatch.GetElapsedTime(began).TotalMilliseconds > AcknowledgeWithinMs);
            (!isLate && await printer.PrintAsync(each.GetRawText(), offset, cancellation) ? _printed : rest).Add(offset);
        }

        await SettleAsync("release", rest, cancellation);
    }

    private async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        await SettleAsync("complete", _printed, cancellation);
        _printed.Clear();
    }

    private Task SettleAsync(string verb, List<long> offsets, CancellationToken cancellation) => offsets.Count == 0
        ? Task.CompletedTask
        : PostAsync(verb, new { member, generation = _generation, offsets }, mayBeFenced: true, cancellation);

    private async Task LeaveAsync()
    {
        if (_generation == 0)
        {
            return;
        }

        using var patience = new CancellationTokenSource(LeaveWithin);
        try
        {
            await AcknowledgeAsync(patience.Token);
            await PostAsync("leave", new { member }, mayBeFenced: false, patience.Token);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or GrpcException or OperationCanceledException)
        {
            // The group dismisses the member when its time is over.
        }
    }

    /// <exception cref="HttpRequestException">The connection or the leader is lost: the call is worth repeating.</exception>
    private async Task<JsonElement> PostAsync(string verb, object body, bool mayBeFenced, CancellationToken cancellation)
    {
        using var response = await nodes.SendAsync(HttpMethod.Post, $"{path}/{verb}", EventOptions.Json(body), cancellation);
        if (mayBeFenced && response.StatusCode == HttpStatusCode.Conflict)
        {
            await Stdio.Error.WriteLineAsync("the group has taken events back from this member; they may be printed again");
            return default;
        }

        return await ApiCalls.ReadForMemberAsync(response, cancellation);
    }
}

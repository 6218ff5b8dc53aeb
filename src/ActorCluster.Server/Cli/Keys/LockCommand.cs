using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc.Wire;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using Google.Protobuf;

namespace ActorCluster.Server.Cli.Keys;

/// <summary><c>actorcluster lock</c> and <c>elect</c>: a leader holds a lock whose key has a value.</summary>
internal static class LockCommand
{
    public const string ProgramArgument = "command";

    private const int SigPipe = 13;

    /// <summary>After a signal the program has so long to end by itself.</summary>
    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "The lock" };
        var program = new Argument<string[]>(ProgramArgument)
        {
            Description = "A program and its arguments, after '--' if they have options. Without one the lock is held until Ctrl-C",
        };
        var ttl = TtlOption();
        var command = new Command("lock", "Waits for a lock and runs a program while it holds it") { name, program, ttl };
        return command.OnCluster((client, parsed, _) =>
            HoldAsync(client, parsed.GetValue(name)!, "", parsed.GetValue(ttl), parsed.GetValue(program) ?? []));
    }

    public static Command Elect()
    {
        var name = new Argument<string>("name") { Description = "The election" };
        var value = EventOptions.OptionalArgument(
            "value", "What others see of this candidate. Without it the current leader's value is printed");
        var ttl = TtlOption();
        var command = new Command("elect", "Waits to be elected among your own processes, and leads until Ctrl-C") { name, value, ttl };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(value) is { } candidate)
            {
                return await HoldAsync(client, parsed.GetValue(name)!, candidate, parsed.GetValue(ttl), program: []);
            }

            var request = new LeaderRequest { Name = ByteString.CopyFromUtf8(parsed.GetValue(name)) };
            var leader = await client.CallAsync(
                "/v3electionpb.Election/Leader", request, LeaderResponse.Parser, Repetition.Read, cancellation);
            KvCommand.Print([leader.Kv], withKeys: false);
            return ExitCodes.Ok;
        });
    }

    private static Option<TimeSpan> TtlOption() => new("--ttl")
    {
        Description = $"If this process dies, the next one waits for this time. Default: {DefaultTtl.TotalSeconds}s",
        HelpName = "TIME",
        CustomParser = NumberOptions.Seconds("--ttl", "2s", "1d"),
    };

    /// <summary>Takes a lock and holds it until the program ends, or without one until a signal comes.</summary>
    private static async Task<int> HoldAsync(ClusterCalls client, string name, string value, TimeSpan ttl, string[] program)
    {
        if (name.Length == 0)
        {
            throw new FormatException("a lock or an election needs a name");
        }

        // The timeout ends the whole wait, and not one request.
        var calls = client.WithRetries().WithTimeout(null);
        using var stop = new StopSignal(onlyInput: false);
        using var givenUp = new CancellationTokenSource();
        var taking = new LocksClient(calls).AcquireAsync(name, ttl > TimeSpan.Zero ? ttl : DefaultTtl, value, givenUp.Token);
        await Task.WhenAny(taking, stop.WhenSignalled, Task.Delay(client.Timeout ?? Timeout.InfiniteTimeSpan));
        await givenUp.CancelAsync();
        if ((await Task.WhenAny(taking)).IsCanceled)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, $"gave up waiting for '{name}'");
        }

        await using var held = await taking;
        var lost = Task.Delay(Timeout.Infinite, held.Lost);
        if (program.Length > 0)
        {
            return await RunAsync(program, held, lost, stop) ?? throw Lost($"'{name}' is lost, so {program[0]} was killed");
        }

        Stdio.Out.WriteLine($"{held.Key}\t{held.Token}");
        return await Task.WhenAny(lost, stop.WhenSignalled) == lost ? throw Lost($"'{name}' is lost") : ExitCodes.Ok;
    }

    private static ActorClusterException Lost(string what) =>
        new(ErrorCodes.Unavailable, $"{what}: its key was deleted, or no node renewed its lease in time");

    /// <returns>The program's exit code; null if the lock was lost first.</returns>
    private static async Task<int?> RunAsync(string[] program, HeldLock held, Task lost, StopSignal stop)
    {
        using var process = Start(new ProcessStartInfo(ProgramSearch.OfEnvironment().PathOf(program[0]), program[1..])
        {
            Environment = { ["ACTORCLUSTER_LOCK_KEY"] = $"{held.Key}", ["ACTORCLUSTER_LOCK_TOKEN"] = $"{held.Token}" },
        });
        var ended = process.WaitForExitAsync();
        var first = await Task.WhenAny(ended, lost, stop.WhenSignalled);
        if (first == ended)
        {
            return process.ExitCode;
        }

        // Ctrl-C has reached the program's children too, so those that run now are cleaning up.
        var (tree, grace) = (new ProcessTree(process), stop.IsInterrupted ? EndsWithin : EndsWithin / 2);
        first = first == lost ? lost : await Task.WhenAny(tree.StopAsync(ended, grace), lost, Task.Delay(EndsWithin));
        if (!await tree.KillAsync())
        {
            await Stdio.Error.WriteLineAsync($"warning: {program[0]} cannot be killed; waiting until it ends");
        }

        await ended;
        return first == lost ? null : process.ExitCode;
    }

    private static Process Start(ProcessStartInfo start)
    {
        // .NET ignores SIGPIPE, and a program would inherit that: 'yes | head' in it would go wrong. A handler is not inherited.
#pragma warning disable RS0030 // A public function of libc serves as a signal handler. Nothing is patched.
        if (!OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "getpid", out var harmless))
#pragma warning restore RS0030
        {
            _ = Handle(SigPipe, harmless);
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Exception cause) when (cause is Win32Exception or InvalidOperationException)
        {
            throw new FormatException($"'{start.FileName}' cannot be run: {cause.Message}");
        }
    }

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint Handle(int signal, nint handler);
}

using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Histories;
using ActorCluster.Server.Linearizability;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// Clients that read and write a few keys, one operation after the other each, and record all of it. A client stays at its node until that cannot be reached,
/// does not answer in time or fails; then it goes on at the next one, as etcd's clients do. Where nothing was sent yet that is the same operation still.
/// As many callers again share one C# client, and use the same keys.
/// </summary>
internal sealed class Workload
{
    private static readonly TimeSpan ReaderPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);
    private static int made;

    private readonly ConcurrentQueue<RecordedOperation> operations = new();
    private readonly ConcurrentQueue<string> errors = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly FaultCluster cluster;
    private readonly int run = Interlocked.Increment(ref made);
    private readonly TimeSpan callPatience;
    private readonly string[] keys;
    private readonly Task[] clients;
    private long asked;
    private long writes;
    private long _libraryWrites;
    private int readers;

    private Workload(FaultCluster cluster, int clients, int keys, TimeSpan callPatience, string? space)
    {
        Space = space;
        this.cluster = cluster;
        this.callPatience = callPatience;
        this.keys = [.. Enumerable.Range(1, keys).Select(i => $"run{run}/{i}")];
        this.clients =
            [.. Enumerable.Range(0, clients).Select(i => Task.Run(() => ClientAsync(i))), Task.Run(() => ShareClientAsync(clients))];
    }

    /// <summary>What failed or was left unknown, a line each; operations that the end of the load has cut off not among it.</summary>
    public IReadOnlyCollection<string> Errors => errors;

    public int Count => operations.Count;

    private string? Space { get; }

    /// <summary>How many reads were answered and said to be of a level.</summary>
    public int CountAnswered(ReadLevel level) => operations.Count(operation => operation is { Outcome: OperationOutcome.Ok, Kind: OperationKind.Get } && operation.Answered == level);

    /// <summary>Begins at once, on keys that nobody has used.</summary>
    public static Workload Start(FaultCluster cluster, int clients = 8, int keys = 12, int patienceSeconds = 2, string? space = null) =>
        new(cluster, clients, keys, TimeSpan.FromSeconds(patienceSeconds), space);

    /// <summary>Waits until so many plain writes more than now are acknowledged.</summary>
    public Task WhenWritingAsync(int more = 50)
    {
        var enough = Interlocked.Read(ref writes) + more;
        return Eventually.HoldsAsync($"{more} more writes are acknowledged", () => Task.FromResult(Interlocked.Read(ref writes) >= enough));
    }

    /// <summary>Waits until more writes of the C# client are acknowledged, which shows that it has found a node that serves.</summary>
    public Task WhenLibraryWritesAsync()
    {
        var enough = Interlocked.Read(ref _libraryWrites) + 50;
        return Eventually.HoldsAsync("the C# client writes", () => Interlocked.Read(ref _libraryWrites) >= enough);
    }

    /// <summary>
    /// Waits until the clients have begun so many operations more than now, whatever becomes of them: there is something to wait for where nobody is up, too.
    /// </summary>
    public Task WhenAskedAsync(int more)
    {
        var enough = Interlocked.Read(ref asked) + more;
        return Eventually.HoldsAsync($"{more} more operations are begun", () => Task.FromResult(Interlocked.Read(ref asked) >= enough));
    }

    /// <summary>
    /// Asks a node for every key at every level that says something of its age, by clients of their own, who wait for their answers: those of a node that stands still come
    /// once it goes on.
    /// </summary>
    /// <param name="node">The node to ask.</param>
    /// <param name="countsRefusals">Whether an error that comes before the readers give up counts as a response too.</param>
    /// <returns>How many were answered.</returns>
    public async Task<int> ReadAllAsync(FaultNode node, bool countsRefusals = false)
    {
        using var channel = cluster.Channel(node.Client);
        using var patience = new CancellationTokenSource(ReaderPatience);
        var answered = await Task.WhenAll(keys.SelectMany(key => new[] { ReadLevel.Linearizable, ReadLevel.Lease, ReadLevel.Bounded }.Select(level => ReadAsync(key, level))));
        return answered.Count(isAnswered => isAnswered);

        async Task<bool> ReadAsync(string key, ReadLevel level)
        {
            try
            {
                var calls = new RecordedCalls($"reader{Interlocked.Increment(ref readers)}", operations.Enqueue);
                var result = await calls.GetAsync(new PlainChannel(channel, Space), key, level, patience.Token);
                return result.Error is null || (countsRefusals && !patience.IsCancellationRequested);
            }
            catch (ActorCluster.Client.Wire.UnreachableException)
            {
                return false;
            }
        }
    }

    /// <summary>Ends the load and judges it.</summary>
    /// <returns>What it shows, in words; null where every promise was kept.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        await stopping.CancelAsync();
        await Task.WhenAll(clients);
        stopping.Dispose();
        RecordedOperation[] all = [.. operations.OrderBy(operation => operation.Start).Select((operation, i) => operation with { Number = i + 1 })];
        var verdict = HistoryCheck.Judge(all);
        if (verdict.Holds) return null;
        var lines = verdict.Violations.SelectMany(violation => violation.Operations.Select(operation => "  " + HistoryText.Of(operation, all[0].Start)).Prepend(violation.What));
        return string.Join('\n', lines.Concat(verdict.Undecided.Select(key => $"undecided: {key}")));
    }

    private async Task ClientAsync(int number)
    {
        var random = new Random(number);
        var calls = new RecordedCalls($"c{number}", operations.Enqueue);
        Dictionary<string, GrpcClient> channels = [];
        for (var at = number; !stopping.IsCancellationRequested && !cluster.IsDisposed;)
        {
            var nodes = cluster.Nodes;
            var endpoint = nodes[at % nodes.Count].Client;
            if (!channels.TryGetValue(endpoint, out var channel)) channels.Add(endpoint, channel = cluster.Channel(endpoint));
            Interlocked.Increment(ref asked);
            if (!await OneAsync(calls, new PlainChannel(channel, Space), keys[random.Next(keys.Length)], random)) at++;
            await Task.Delay(Pause);
        }

        foreach (var channel in channels.Values) channel.Dispose();
    }

    private async Task ShareClientAsync(int callers)
    {
        using var shared = cluster.Calls();
        var channel = new LibraryChannel(shared.InSpace(Space));
        await Task.WhenAll(Enumerable.Range(callers, callers).Select(async number =>
        {
            var random = new Random(number);
            var calls = new RecordedCalls($"library{number}", operations.Enqueue);
            while (!stopping.IsCancellationRequested && !cluster.IsDisposed)
            {
                await OneAsync(calls, channel, keys[random.Next(keys.Length)], random);
                await Task.Delay(Pause);
            }
        }));
    }

    /// <summary>False where the client should go on elsewhere.</summary>
    private async Task<bool> OneAsync(RecordedCalls calls, IKeyChannel channel, string key, Random random)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        patience.CancelAfter(callPatience);
        try
        {
            var result = await calls.AnyAsync(channel, key, random, patience.Token);
            if (result.Operation.Wrote)
            {
                Interlocked.Increment(ref channel is LibraryChannel ? ref _libraryWrites : ref writes);
            }

            if (result.Error is null || stopping.IsCancellationRequested) return true;
            var tookMs = (result.Operation.End.Nanoseconds - result.Operation.Start.Nanoseconds) / 1e6;
            errors.Enqueue($"{channel.Name}: {result.Operation.Kind} after {tookMs:F0} ms: {result.Error}");
            return false;
        }
        catch (ActorCluster.Client.Wire.UnreachableException)
        {
            return false;
        }
    }
}

extern alias InProcess;

using System.CommandLine;
using System.Diagnostics;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.ReadModels;

/// <summary><c>readmodels</c>: the same projection in SQLite, in PostgreSQL, and by Marten on the same server.</summary>
internal sealed class ReadModelsCommand(string name, IProjectionSystem system, int accounts)
{
    private const string Probe = "probe";

    private long _events;
    private long _probes;
    private long _total;

    public static Command Create()
    {
        string[] systems = ["sqlite", "postgresql", "marten"];
        var only = new Option<string[]>("--only") { AllowMultipleArgumentsPerToken = true, DefaultValueFactory = _ => systems };
        only.AcceptOnlyFromAmong(systems);
        var backlog = Number("--backlog", "Events that wait for the projection, in each of two rounds", 50_000);
        var rebuilt = Number("--rebuild", "Events of the large rebuild, which Marten leaves out", 1_000_000);
        var accounts = Number("--accounts", "Rows", 10_000);
        var seconds = Number("--seconds", "Of the steady load", 5);
        var nodes = Number("--nodes", "Node processes", 1);
        var command = new Command("readmodels", "Measures read models beside Marten") { only, backlog, rebuilt, accounts, seconds, nodes };
        command.SetAction(async (parsed, _) =>
        {
            using var server = parsed.GetValue(only) is ["sqlite"] ? null : new PostgresServer();
            foreach (var name in parsed.GetValue(only)!)
            {
                await using var system = await (name == "marten"
                    ? MartenProjection.StartAsync(server!.NewDatabase())
                    : OwnProjection.StartAsync(parsed.GetValue(nodes), name == "sqlite" ? null : server!.NewDatabase()));
                await new ReadModelsCommand(name, system, parsed.GetValue(accounts))
                    .RunAsync(parsed.GetValue(backlog), parsed.GetValue(seconds), name == "marten" ? 0 : parsed.GetValue(rebuilt));
            }
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int standard) =>
        new(name) { Description = description, DefaultValueFactory = _ => standard };

    private static async Task<double> MillisecondsAsync(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalMilliseconds;
    }

    private async Task RunAsync(int backlog, int seconds, int rebuilt)
    {
        foreach (var round in new[] { "cold", "warm" })
        {
            await system.PauseAsync();
            await AppendAsync(backlog);
            await AppendProbeAsync();
            var ms = await MillisecondsAsync(system.ResumeAsync) + await MillisecondsAsync(() => SeeProbeAsync(pauseMs: 20));
            await SayAsync($"backlog, {round}: {backlog * 1000.0 / ms:N0} events/s");
        }

        await UnderLoadAsync(Task.Delay(TimeSpan.FromSeconds(2)));
        await SayAsync($"from a write to its row at 1,000 events/s: {await UnderLoadAsync(Task.Delay(TimeSpan.FromSeconds(seconds)))}");
        await SayAsync(
            $"rebuild of {_events:N0}: {(_events + _probes) * 1000.0 / await MillisecondsAsync(system.RebuildAsync):N0} events/s");
        if (rebuilt > _events)
        {
            await AppendAsync(rebuilt - (int)_events);
            await SeeProbeAsync(pauseMs: 20);
            var rebuild = MillisecondsAsync(system.RebuildAsync);
            var queries = await UnderLoadAsync(rebuild);
            await SayAsync($"rebuild of {rebuilt:N0} under that load: {await rebuild / 1000:F1} s; queries meanwhile: {queries}");
        }
    }

    private async Task SayAsync(string figure) => Console.WriteLine(await system.TotalAsync() is var total && total == _total
        ? $"{name,-10} {figure}"
        : throw new InvalidOperationException($"the rows of {name} add up to {total}, and the events to {_total}"));

    private async Task AppendAsync(int count)
    {
        var deposits = Enumerable.Range(0, count)
            .Select(_ => new Deposit($"a{++_events * 7919 % accounts}", _events % 100, $"deposit number {_events} at the counter"));
        foreach (var batch in deposits.Chunk(1000))
        {
            _total += batch.Sum(deposit => deposit.Amount);
            await system.AppendAsync(batch);
        }
    }

    private Task AppendProbeAsync() => system.AppendAsync([new Deposit(Probe, 0, $"{++_probes}")]);

    private async Task SeeProbeAsync(int pauseMs)
    {
        while (await system.CountAsync(Probe) < _probes)
        {
            await Task.Delay(pauseMs);
        }
    }

    /// <summary>The time from the acknowledgement of an event until a query shows it, while ten others are appended every 10 ms.</summary>
    private async Task<string> UnderLoadAsync(Task until)
    {
        var load = Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            var (clock, first) = (Stopwatch.StartNew(), _events);
            while (await timer.WaitForNextTickAsync() && !until.IsCompleted)
            {
                await AppendAsync((int)(first + clock.ElapsedMilliseconds - _events));
            }
        });
        List<double> ms = [];
        for (var isLast = false; !isLast;)
        {
            await Task.Delay(5);
            isLast = load.IsCompleted;
            await AppendProbeAsync();
            ms.Add(await MillisecondsAsync(() => SeeProbeAsync(pauseMs: 1)));
        }

        await load;
        ms.Sort();
        return $"p50 {ms[ms.Count / 2]:F1} ms, p99 {ms[ms.Count * 99 / 100]:F1} ms, most {ms[^1]:F0} ms, of {ms.Count}";
    }
}

using System.ComponentModel;
using System.Diagnostics;
using ActorCluster.TemplateShop;

namespace ActorCluster.Benchmarks.Comparing;

/// <param name="Builds">This checkout's, and then the baselines.</param>
/// <param name="HasPeers">False measures only the builds.</param>
/// <param name="Rows">A load runs if the title of one of its rows contains one of these.</param>
/// <param name="Rounds">How many turns each system has at each load.</param>
/// <param name="MaxWarmUp">For each system.</param>
internal sealed record Plan(IReadOnlyList<Build> Builds, bool HasPeers, IReadOnlyList<string> Rows, int Rounds, TimeSpan MaxWarmUp)
{
    /// <summary>Multiplies the length of each turn.</summary>
    public double Pace { get; init; } = 1;
}

/// <param name="Name">Heads its column.</param>
/// <param name="System">Takes the loads.</param>
/// <param name="ProcessIds">The processes whose time and memory are recorded.</param>
/// <param name="IsPeer">False for a build of ActorCluster.</param>
internal sealed record Contender<T>(string Name, T System, IReadOnlyList<int> ProcessIds, bool IsPeer = false);

/// <param name="Sample">The load's result.</param>
/// <param name="Megabytes">The working set of the system's largest process afterward.</param>
/// <param name="ProcessorMs">The processor time of one call, in the system's processes and in PostgreSQL's.</param>
internal sealed record Turn(Sample Sample, double Megabytes, double ProcessorMs);

internal sealed record Row(string Title, Func<Turn, double> Figure)
{
    public static Row Rate(string title) => new(title, turn => turn.Sample.PerSecond);
}

/// <param name="RunAsync">Runs for about so many seconds.</param>
/// <param name="Rows">The figures that a turn gives.</param>
internal sealed record Load<T>(Func<T, double, Task<Sample>> RunAsync, params Row[] Rows)
{
    /// <summary>The length of a turn.</summary>
    public double Seconds { get; init; } = 2;

    /// <summary>False for a load that runs the same code as another, and would only fill the disk or take time.</summary>
    public bool NeedsWarmUp { get; init; } = true;
}

/// <summary>Warms each system up, and then has them take turns at each load. Progress goes to the standard error.</summary>
internal sealed class Comparison<T>(Plan plan, IReadOnlyList<Contender<T>> contenders, IEnumerable<Load<T>> all)
{
    private const int LevelPasses = 3;
    private const double LevelGain = 1.03;

    private readonly List<Load<T>> _loads = [.. all.Where(load => load.Rows.Any(row => plan.Rows.Any(row.Title.Contains)))];

    /// <returns>A table in Markdown.</returns>
    public async Task<string> RunAsync(string title)
    {
        if (_loads.Count == 0)
        {
            throw new ArgumentException($"'{title}' has no such row");
        }

        foreach (var contender in contenders)
        {
            await WarmUpAsync(contender);
        }

        var table = new ResultTable(title, [.. contenders.Select(each => (each.Name, each.IsPeer))]);
        foreach (var load in _loads)
        {
            var turns = contenders.Select(_ => new List<Turn>()).ToList();
            for (var round = 0; round < plan.Rounds; round++)
            {
                // A turn pays for what the one before it has left to do, so every second round goes backward.
                foreach (var (column, contender) in round % 2 == 0 ? contenders.Index() : contenders.Index().Reverse())
                {
                    turns[column].Add(await TakeTurnAsync(contender, load));
                }
            }

            foreach (var row in load.Rows)
            {
                table.Add(row.Title, turns.ConvertAll(rounds => rounds.ConvertAll(turn => row.Figure(turn))));
            }
        }

        return table.ToString();
    }

    /// <summary>The last three passes have not beaten the best earlier one by 3 %.</summary>
    private static bool IsLevel(List<double> rates) =>
        rates.Count > LevelPasses && rates[^LevelPasses..].Max() < LevelGain * rates[..^LevelPasses].Max();

    private async Task<Turn> TakeTurnAsync(Contender<T> contender, Load<T> load)
    {
        var before = ReadProcessorMs(contender);
        var sample = await load.RunAsync(contender.System, load.Seconds * plan.Pace);
        var eachMs = ReadProcessorMs(contender).Sum(now => now.Value - before.GetValueOrDefault(now.Key)) / sample.Count;
        await Console.Error.WriteLineAsync(
            $"{load.Rows[0].Title}, {contender.Name}: {sample.PerSecond:N0}/s, {eachMs * 1000:N0} us of processor time each");
        return new(sample, ReadProcesses(contender, process => process.WorkingSet64 / 1e6).Max(), eachMs);
    }

    /// <summary>By process ID. The systems share PostgreSQL, which works only for the one whose turn it is.</summary>
    private static Dictionary<int, double> ReadProcessorMs(Contender<T> contender)
    {
        var times = ReadProcesses(contender, process => process.TotalProcessorTime.TotalMilliseconds);
        var byId = contender.ProcessIds.Zip(times).ToDictionary();
        foreach (var server in Process.GetProcessesByName("postgres"))
        {
            using (server)
            {
                try
                {
                    byId[server.Id] = server.TotalProcessorTime.TotalMilliseconds;
                }
                catch (Exception ended) when (ended is InvalidOperationException or Win32Exception)
                {
                    // Its connection has closed since the list was made.
                }
            }
        }

        return byId;
    }

    private static IEnumerable<double> ReadProcesses(Contender<T> contender, Func<Process, double> read) =>
        contender.ProcessIds.Select(id =>
        {
            using var process = Process.GetProcessById(id);
            return read(process);
        });

    /// <summary>A pass has three seconds of the first load, whose rate is watched, and a second of each other load.</summary>
    private async Task WarmUpAsync(Contender<T> contender)
    {
        List<double> rates = [];
        var clock = Stopwatch.StartNew();
        while (!IsLevel(rates) && clock.Elapsed < plan.MaxWarmUp)
        {
            rates.Add((await _loads[0].RunAsync(contender.System, 3)).PerSecond);
            foreach (var load in _loads.Skip(1).Where(load => load.NeedsWarmUp))
            {
                await load.RunAsync(contender.System, 1);
            }
        }

        var passes = string.Join(' ', rates.Select(rate => $"{rate:N0}"));
        await Console.Error.WriteLineAsync(
            $"{contender.Name} is {(IsLevel(rates) ? "level" : "NOT level")} after {clock.Elapsed.TotalSeconds:N0} s: {passes}");
    }
}

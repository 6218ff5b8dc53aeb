using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;
using Spectre.Console;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>Compares what the clients were told with what each node has in the end.</summary>
/// <param name="writers">All clients that have written.</param>
/// <param name="nodes">A client for each node, by its name.</param>
internal sealed class CapBooks(IReadOnlyList<Writer> writers, IReadOnlyDictionary<string, ClusterCalls> nodes)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Table _table = Tables.Of("", "acknowledged", "unknown", "found", "");
    private bool _addsUp = true;

    /// <summary>Prints the table.</summary>
    /// <returns>Whether it adds up.</returns>
    public async Task<bool> CloseAsync()
    {
        foreach (var (name, client) in nodes)
        {
            await LogRowAsync(name, client);
        }

        await RegisterRowsAsync();
        await CounterRowsAsync();

        Tables.Print(_table);
        Stdio.Out.WriteLine("Unknown are writes without a clear answer: each may have had an effect or not.");
        Stdio.Out.WriteLine(_addsUp ? "It adds up." : "It does not add up.");
        return _addsUp;
    }

    private async Task LogRowAsync(string node, ClusterCalls client)
    {
        var keys = await new KeysClient(Patient(client)).ListAsync(LogWriter.Prefix).Select(each => each.Key.ToString()).ToHashSetAsync();
        var acknowledged = writers.OfType<LogWriter>().SelectMany(writer => writer.Keys).ToList();
        var lost = acknowledged.Count(key => !keys.Contains(key));
        Row($"keys in the log, read at {node}", acknowledged.Count, UnknownOf<LogWriter>(), keys.Count, lost == 0, $"{lost} lost");
    }

    private async Task RegisterRowsAsync()
    {
        var given = writers.OfType<RegisterWriter>().SelectMany(writer => writer.Numbers).ToList();
        var twice = given.Count - given.Distinct().Count();
        Row("numbers from the register", given.Count, UnknownOf<RegisterWriter>(), given.Distinct().Count(), twice == 0, $"{twice} given twice");
        foreach (var (name, client) in nodes)
        {
            var (last, _) = await RegisterWriter.ReadAsync(Patient(client));
            var isPossible = last >= given.Count && last <= given.Count + UnknownOf<RegisterWriter>() && last >= given.DefaultIfEmpty().Max();
            Row($"last number, read at {name}", given.Count, UnknownOf<RegisterWriter>(), last, isPossible, "wrong");
        }
    }

    /// <summary>A node that was cut off or killed may lack some for a moment: all must have the same in the end.</summary>
    private async Task CounterRowsAsync()
    {
        var acknowledged = writers.OfType<CounterWriter>().Sum(writer => writer.Done);
        var unknown = UnknownOf<CounterWriter>();
        long[] values;
        using var patience = new CancellationTokenSource(Patience);
        do
        {
            await Task.Delay(Pause);
            values = await Task.WhenAll(nodes.Values.Select(ValueAsync));
        }
        while ((values.Min() < acknowledged || values.Min() < values.Max()) && !patience.IsCancellationRequested);

        foreach (var (node, value) in nodes.Keys.Zip(values))
        {
            var isPossible = value >= acknowledged && value <= acknowledged + unknown && value == values.Max();
            Row($"shared counter, read at {node}", acknowledged, unknown, value, isPossible, "wrong");
        }
    }

    private static async Task<long> ValueAsync(ClusterCalls client) =>
        (await new SharedClient(Patient(client)).Counter(CounterWriter.Counter).GetAsync()).Value;

    /// <summary>The node that was killed may still start.</summary>
    private static ClusterCalls Patient(ClusterCalls client) => client.WithTimeout(null) with { RetryFor = Patience };

    private int UnknownOf<T>()
        where T : Writer => writers.OfType<T>().Sum(writer => writer.Unknown);

    private void Row(string what, int acknowledged, int unknown, long found, bool isRight, string wrong)
    {
        _addsUp &= isRight;
        _table.AddTexts(what, $"{acknowledged}", $"{unknown}", $"{found}", isRight ? "ok" : wrong);
    }
}

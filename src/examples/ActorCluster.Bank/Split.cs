using System.Diagnostics;
using System.Threading.Channels;

namespace ActorCluster.Bank;

/// <summary>Starts five branches, cuts two off under load, and checks the books.</summary>
internal sealed class Split : IDisposable
{
    private static readonly int[] Smaller = [0, 1];
    private static readonly int[] Larger = [2, 3, 4];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Channel<(int Branch, string Line)> _reports = Channel.CreateUnbounded<(int, string)>();
    private readonly List<(int Branch, Entry Entry)> _confirmed = [];
    private readonly List<Entry> _stored = [];
    private readonly HashSet<int> _downed = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<Process> _branches = [];
    private int _obeyed;

    public static async Task<int> RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-bank-").FullName;
        try
        {
            // An operator would run "actorcluster init" once, which writes this file. A real application must never do that at its start.
            await File.WriteAllBytesAsync(Path.Combine(folder, "new-cluster"), []);
            using var split = new Split();
            var ports = Ports.Free();
            split._branches.AddRange(Enumerable.Range(0, Ports.Branches).Select(number => split.Start(number, folder, ports)));
            await split.PlayAsync();
        }
        catch (InvalidOperationException failure)
        {
            Console.WriteLine($"FAILED: {failure.Message}. The logs are in {folder}");
            return 1;
        }

        Directory.Delete(folder, recursive: true);
        return 0;
    }

    public void Dispose()
    {
        foreach (var branch in _branches)
        {
            branch.Kill();
            branch.WaitForExit();
            branch.Dispose();
        }
    }

    private async Task PlayAsync()
    {
        await UntilAsync("five branches take deposits for all accounts", () => Smaller.Concat(Larger).All(one => Serves(one, "whole")));
        await OrderAsync("cut", "branches 0 and 1 are cut off");
        await UntilAsync("three branches take deposits for all accounts", () => Larger.All(one => Serves(one, "cut")));
        await OrderAsync("mend", "the nodes are connected again");
        await UntilAsync("the two reach the lease again, are refused, and down themselves", () => _downed.IsSupersetOf(Smaller));
        await UntilAsync("the three go on", () => Larger.All(one => Serves(one, "mend")) && !_downed.Overlaps(Larger));
        Check("the two have confirmed none since the cut", Smaller.Sum(one => Served(one, "cut") + Served(one, "mend")) == 0);

        // A confirmed balance equals its event's sequence number only if every recovery has found all earlier events.
        var confirmed = _confirmed.Select(each => each.Entry).ToHashSet();
        await UntilAsync($"a live query has seen all {confirmed.Count} confirmed deposits", () => confirmed.IsSubsetOf(_stored));
        var hasNoGap = _stored.GroupBy(entry => entry.Account).All(account => account.Index().All(at => at.Item.Balance == at.Index + 1));
        Check("no event is lost or doubled", hasNoGap && _stored.DistinctBy(entry => entry.Receipt).Count() == _stored.Count);
    }

    private bool Serves(int branch, string phase) => Served(branch, phase) == Teller.Accounts;

    private int Served(int branch, string phase) => _confirmed
        .Where(each => each.Branch == branch && each.Entry.Receipt.StartsWith(phase, StringComparison.Ordinal))
        .DistinctBy(each => each.Entry.Account)
        .Count();

    /// <summary>The phase changes when all links have, or a deposit could still slip through a neighbour.</summary>
    private async Task OrderAsync(string order, string claim)
    {
        _obeyed = 0;
        foreach (var (number, branch) in _branches.Index())
        {
            branch.StandardInput.WriteLine($"{order} {string.Join(' ', Smaller.Contains(number) ? Larger : Smaller)}");
        }

        await UntilAsync(claim, () => _obeyed == Ports.Branches);
        _branches.ForEach(branch => branch.StandardInput.WriteLine(order));
    }

    private void Check(string claim, bool holds) =>
        Console.WriteLine(holds ? $"{_clock.Elapsed.TotalSeconds,3:F0} s  {claim}" : throw new InvalidOperationException(claim));

    private async Task UntilAsync(string claim, Func<bool> holds)
    {
        var end = Task.Delay(Patience);
        while (!holds() && await Task.WhenAny(end, _reports.Reader.WaitToReadAsync().AsTask()) != end)
        {
            while (_reports.Reader.TryRead(out var report))
            {
                Take(report.Branch, report.Line.Split(' '));
            }
        }

        Check(claim, holds());
    }

    private void Take(int branch, string[] words)
    {
        switch (words)
        {
            case ["confirmed", var account, var balance, var receipt]:
                _confirmed.Add((branch, new Entry(account, long.Parse(balance), receipt)));
                break;
            case ["stored", var account, var sequenceNr, var receipt] when branch == Larger[0]:
                _stored.Add(new Entry(account, long.Parse(sequenceNr), receipt));
                break;
            case ["obeyed"]:
                _obeyed++;
                break;
            case ["downed"]:
                _downed.Add(branch);
                break;
        }
    }

    private Process Start(int number, string folder, Ports ports)
    {
        string[] arguments = [typeof(Split).Assembly.Location, "branch", $"{number}", folder, string.Join(',', ports.All)];
        var branch = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        branch.OutputDataReceived += (_, line) => _reports.Writer.TryWrite((number, line.Data ?? ""));
        branch.ErrorDataReceived += (_, line) => File.AppendAllText(Path.Combine(folder, $"branch-{number}.log"), $"{line.Data}\n");
        branch.BeginOutputReadLine();
        branch.BeginErrorReadLine();
        return branch;
    }

    private sealed record Entry(string Account, long Balance, string Receipt);
}

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>
/// A table of medians and ranges in Markdown. Each further system's column is followed by the first system's ratio to it, and a baseline's
/// also by its own ratio to each peer.
/// </summary>
internal sealed class ResultTable(string title, IReadOnlyList<(string Name, bool IsPeer)> systems)
{
    private readonly List<string> _lines = [];

    /// <summary>The peers come before the baselines.</summary>
    private IEnumerable<Column> Columns => systems.Index().Skip(1).OrderBy(each => !each.Item.IsPeer)
        .SelectMany(each => ColumnsOf(each.Index)).Prepend(new(systems[0].Name, 0));

    /// <summary>Takes the figures of each system, round by round.</summary>
    public void Add(string row, List<List<double>> figures) => _lines.Add(Line(row, Columns.Select(column => column.Divisor is { } divisor
        ? $"{Median(figures[column.System].Zip(figures[divisor], (one, other) => one / other)):F2}"
        : Summary(figures[column.System]))));

    public override string ToString() => string.Join(
        Environment.NewLine,
        [Line(title, Columns.Select(column => column.Head)), $"|---|{string.Concat(Columns.Select(_ => "---|"))}", .. _lines]);

    private static string Line(string first, IEnumerable<string> cells) => $"| {first} | {string.Join(" | ", cells)} |";

    private static string Summary(List<double> rounds) =>
        rounds.Count == 1 ? Shown(rounds[0]) : $"{Shown(Median(rounds))} ({Shown(rounds.Min())}–{Shown(rounds.Max())})";

    /// <summary>At most three significant digits.</summary>
    private static string Shown(double figure) => figure < 100 ? $"{figure:F1}" : $"{double.Parse($"{figure:G3}"):N0}";

    private static double Median(IEnumerable<double> figures)
    {
        var sorted = figures.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    private IEnumerable<Column> ColumnsOf(int system)
    {
        yield return new(systems[system].Name, system);
        yield return new("Ratio", 0, system);
        foreach (var peer in systems.Index().Where(each => each.Item.IsPeer && !systems[system].IsPeer))
        {
            yield return new($"{systems[system].Name} to {peer.Item.Name}", system, peer.Index);
        }
    }

    private sealed record Column(string Head, int System, int? Divisor = null);
}

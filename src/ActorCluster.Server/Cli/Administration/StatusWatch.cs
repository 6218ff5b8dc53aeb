using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;
using Spectre.Console;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster status --watch</c>: the page's overview, every second until Ctrl-C or the end of its pipe.</summary>
internal sealed class StatusWatch(ClusterCalls client, bool asJson)
{
    private const string Bars = "▁▂▃▄▅▆▇█";
    private const int SamplesShown = 40;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(3);
    private static readonly string[] Figures = ["term", "last", "commit", "applied"];

    private readonly bool _redraws = !asJson && Stdio.IsOutputTerminal && AnsiConsole.Profile.Capabilities.Ansi;
    private readonly List<(double Rate, double P99)> _samples = [];

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var pipe = new OutputPipe();
        using var timer = new PeriodicTimer(Every);
        while (pipe.WriteLine(await FrameAsync(cancellation)))
        {
            await timer.WaitForNextTickAsync(cancellation);
        }

        return ExitCodes.Ok;
    }

    /// <summary>Stays with a node while it answers. A cluster that is away is shown as such. A refused login ends the command.</summary>
    private async Task<string> FrameAsync(CancellationToken cancellation)
    {
        var limit = client.Timeout ?? AnswerWithin;
        List<string> errors = [];
        for (; errors.Count < client.Count; client.MoveOn(client.Cursor))
        {
            var node = client.NodeAt(client.Cursor).WithTimeout(null);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            patience.CancelAfter(limit);
            try
            {
                var overview = await node.SendAsync(new ApiRequest(HttpMethod.Get, "/ui/api/overview"), patience.Token);
                return asJson ? overview.GetRawText() : Render(console => Draw(console, overview));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                errors.Add($"{node.Endpoint}: no answer within {limit.TotalSeconds} s");
            }
            catch (CallFailedException e)
            {
                errors.Add(e.IsWorthRepeating || e.MayBeDone ? e.Message : throw new ActorClusterException(e.Code, e.Message));
            }
        }

        var error = string.Join("; ", errors);
        return asJson ? JsonSerializer.Serialize(new { error }) : Render(console => console.MarkupLine(Colored("red", error)));
    }

    private string Render(Action<IAnsiConsole> draw)
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(text),
            Ansi = _redraws ? AnsiSupport.Yes : AnsiSupport.No,
            ColorSystem = _redraws ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
        });
        console.Profile.Width = _redraws ? AnsiConsole.Profile.Width : 200;
        console.Write(new Text($"{DateTime.Now:HH:mm:ss}  "));
        draw(console);

        // Overwrites the last frame line by line: clearing the screen first would flicker.
        return _redraws ? $"\e[H\e[K{text.ToString().ReplaceLineEndings(Environment.NewLine + "\e[K")}\e[J" : text.ToString();
    }

    private void Draw(IAnsiConsole console, JsonElement overview)
    {
        console.WriteLine($"as {overview.GetProperty("node")} sees it");
        console.WriteLine();
        var concerns = overview.GetProperty("concerns").EnumerateArray()
            .Select(each => Colored(each.GetProperty("isSevere").GetBoolean() ? "red" : "yellow", $"! {each.GetProperty("text")}"));
        foreach (var line in concerns.DefaultIfEmpty(Colored("green", "Nothing needs attention.")))
        {
            console.MarkupLine(line);
        }

        var table = Tables.Of("name", "role", "term", "log", "commit", "applied", "lag", "release");
        foreach (var member in overview.GetProperty("members").EnumerateArray())
        {
            table.AddRow(RowOf(member));
        }

        console.Write(table);
        console.WriteLine("sagas       " + string.Join(", ", overview.GetProperty("sagas").EnumerateObject().Select(Counted)));
        if (overview.GetProperty("traffic") is { ValueKind: JsonValueKind.Object } traffic)
        {
            var (rate, p50, p99) = (Number(traffic, "perSecond"), Number(traffic, "p50Ms"), Number(traffic, "p99Ms"));
            _samples.Add((rate ?? 0, p99 ?? 0));
            _samples.RemoveRange(0, Math.Max(0, _samples.Count - SamplesShown));
            console.WriteLine($"requests/s  {Line(sample => sample.Rate)}  {rate:0.#}, {Number(traffic, "failedPerSecond"):0.#} failed");
            console.WriteLine($"latency     {Line(sample => sample.P99)}  {(p99 is null ? "-" : $"p50 {p50:0.#} ms, p99 {p99:0.#} ms")}");
        }

        static string Counted(JsonProperty status) => $"{status.Value} {status.Name}";
    }

    private static string[] RowOf(JsonElement member)
    {
        var (name, report) = ($"{member.GetProperty("name")}", member.GetProperty("report"));
        if (report.ValueKind == JsonValueKind.Null)
        {
            return [Colored("red", name), Colored("red", "unreachable"), .. Figures.Select(_ => "-"), "-", "-"];
        }

        var lag = Colored(member.GetProperty("isLagging").GetBoolean() ? "yellow" : "default", $"{member.GetProperty("lag")}");
        var release = report.TryGetProperty("release", out var field) && field.GetString() is { Length: > 0 } known ? known : "-";
        var figures = Figures.Select(figure => $"{report.GetProperty(figure)}");
        return [Markup.Escape(name), $"{report.GetProperty("role")}", .. figures, lag, Markup.Escape(release)];
    }

    private string Line(Func<(double Rate, double P99), double> value)
    {
        var top = _samples.Max(value);
        return string.Concat(_samples.Select(sample => Bars[top == 0 ? 0 : (int)Math.Round(value(sample) / top * (Bars.Length - 1))]));
    }

    private static double? Number(JsonElement json, string name) =>
        json.GetProperty(name) is { ValueKind: JsonValueKind.Number } number ? number.GetDouble() : null;

    private static string Colored(string color, string text) => $"[{color}]{Markup.Escape(PlainText.OneLine(text))}[/]";
}

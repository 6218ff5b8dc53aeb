using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Terminal;
using ActorCluster.Timelines;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster explain</c>: prints the timeline of an event, a workflow or a stream.</summary>
internal static class ExplainCommand
{
    private const string Clock = "HH:mm:ss.fff";
    private const string DayAndClock = "yyyy-MM-dd HH:mm:ss";

    private static readonly Argument<string> Topic = new("topic") { Description = "The topic" };
    private static readonly Argument<long> Offset = new("offset") { Description = "The event's offset" };
    private static readonly Argument<string> Id = new("id") { Description = "The instance" };
    private static readonly Argument<string> Key = new("key") { Description = "The stream's key" };

    public static Command Create() => new("explain", "Shows what caused an event or a workflow, and what it caused")
    {
        Explaining(
            new("event", "Prints the timeline of an event") { Topic, Offset },
            parsed => $"/v1/topics/{parsed.NameOf(Topic)}/events/{parsed.GetValue(Offset)}"),
        Explaining(
            new("workflow", "Prints the timeline of a workflow instance") { Id },
            parsed => $"/v1/workflows/{ApiRequest.Escape("id", parsed.GetValue(Id)!)}"),
        new Command("stream", "Prints a stream's workflows, and where each group and table stands with it") { Topic, Key }.Reading(
            (client, parsed, stop) => client.GetAsync(
                $"/v1/topics/{parsed.NameOf(Topic)}/stream/timeline?key={Uri.EscapeDataString(parsed.GetValue(Key)!)}", stop),
            Print),
    };

    private static Command Explaining(Command command, Func<ParseResult, string> pathOf) =>
        command.Reading((client, parsed, stop) => client.GetAsync($"{pathOf(parsed)}/timeline", stop), Print);

    private static void Print(JsonElement json)
    {
        var timeline = json.Deserialize<TimelineReply>(HttpReplies.Json)!;
        var days = timeline.Items.Where(item => item.At is not null).Select(item => TextOf(item.At, "yyyy-MM-dd")).Distinct().ToList();
        Stdio.Out.WriteLine(days is [var day] ? $"{day} (UTC)" : "(UTC)");
        if (timeline.HasEarlierCauses)
        {
            Stdio.Out.WriteLine("Earlier causes are left out.");
        }

        foreach (var line in timeline.Items.SelectMany(item => LinesOf(item, days.Count == 1 ? Clock : DayAndClock)))
        {
            Stdio.Out.WriteLine(PlainText.OneLine(line));
        }

        foreach (var trace in timeline.Items.Select(item => item.TraceUrl ?? item.TraceId).OfType<string>().Distinct())
        {
            Stdio.Out.WriteLine($"trace {trace}");
        }

        if (timeline.IsRestricted)
        {
            Stdio.Out.WriteLine("This shows only what you may read.");
        }
    }

    private static IEnumerable<string> LinesOf(TimelineItem item, string timeFormat)
    {
        var margin = $"{TextOf(item.At, timeFormat).PadRight(timeFormat.Length)} {(item.IsSubject ? '>' : ' ')} ";
        margin += new string(' ', 2 * item.Depth);
        var name = $"{item.Kind} {item.Title}".TrimEnd();
        var due = item.DueAt is null ? null : $"due {TextOf(item.DueAt, DayAndClock)}";
        var facts = Excerpts.Join(item.State, item.Note, due, item.Data, item.Reason is null ? null : $"\"{item.Reason}\"");
        yield return facts is null ? margin + name : $"{margin}{name}: {facts}";

        var below = new string(' ', margin.Length + 2);
        if (item.Error is not null)
        {
            yield return $"{below}! {item.Error}";
        }

        if (item.HasMore)
        {
            yield return $"{below}(further effects may be left out)";
        }
    }

    private static string TextOf(DateTimeOffset? time, string format) => time?.ToString(format, CultureInfo.InvariantCulture) ?? "";
}

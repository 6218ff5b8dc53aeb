using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Schedules;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary><c>actorcluster schedule</c>.</summary>
internal static class ScheduleCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The schedule" };

    public static Command Create() => new("schedule", "Starts workflows or sagas, or publishes events, at given times")
    {
        Put(), List(), Show(),
        new Command("pause", "Stops a schedule from firing") { Name }
            .Calling((cluster, parsed) => cluster.Schedules.PauseAsync(NameOf(parsed)), Print),
        new Command("resume", "Lets a schedule fire again from now on") { Name }
            .Calling((cluster, parsed) => cluster.Schedules.ResumeAsync(NameOf(parsed)), Print),
        new Command("trigger", "Fires a schedule now, and prints the run's ID") { Name }.Calling(
            (cluster, parsed) => cluster.Schedules.TriggerAsync(NameOf(parsed)),
            reply => Stdio.Out.WriteLine(PlainText.OneLine(reply.Text("runId")!))),
        Delete(),
    };

    private static Command Put()
    {
        var input = new Argument<string?>("input") { Description = "The input or the event's data, JSON", DefaultValueFactory = _ => null };
        var cron = Text("--cron", "A cron expression, such as '0 3 * * MON-FRI'");
        var zone = Text("--time-zone", "The zone of --cron, such as Europe/Berlin. Default: UTC");
        var every = Text("--every", "An interval, such as 30s or 12h").Duration();
        var (start, end) = (Text("--start-at", "No occurrence before this time"), Text("--end-at", "No occurrence after this time"));
        var (workflow, saga) = (Text("--workflow", "Start this workflow"), Text("--saga", "Start a saga of this definition"));
        var version = Text("--workflow-version", "The version of --workflow");
        var topic = Text("--publish", "Publish an event to this topic");
        var (type, key) = (Text("--type", "The event's type"), Text("--key", "The event's key"));
        var overlap = Text("--overlap", "While the latest run has not ended: allow, skip or wait. Default: allow");
        var missed = Text("--missed", "Which occurrences over a minute late fire: once, all or skip. Default: once");
        var command = new Command("put", "Creates or replaces a schedule")
        {
            Name, input, cron, zone, every, start, end, workflow, version, saga, topic, type, key, overlap, missed,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            if ((Of(topic) is null && (Of(type) ?? Of(key)) is not null) || (Of(workflow) is null && Of(version) is not null))
            {
                throw new FormatException("--type and --key need --publish, and --workflow-version needs --workflow");
            }

            var data = JsonArguments.Parse(parsed.GetValue(input), "the input");
            var body = new ScheduleBody(
                Of(cron), Of(zone), Of(every) is { } interval ? (long)DurationText.Parse(interval)!.Value.TotalMilliseconds : null,
                Of(start), Of(end),
                Of(saga) is { } definition ? new(definition, data) : null,
                Of(workflow) is { } name ? new(name, data, Of(version)) : null,
                Of(topic) is { } to ? new(to, Of(type), Of(key), data) : null,
                Of(overlap), Of(missed));
            var path = SchedulesClient.PathOf(NameOf(parsed));
            var request = new ApiRequest(HttpMethod.Put, path, JsonSerializer.SerializeToUtf8Bytes(body, HttpReplies.Json));
            return Printout.Of(await client.SendAsync(request, Repetition.Idempotent, cancellation), Print);

            string? Of(Option<string?> option) => parsed.GetValue(option);
        });
    }

    private static Command List()
    {
        var prefix = Text("--prefix", "Only those whose name begins with this");
        var command = new Command("list", "Lists schedules with their next and their latest run") { prefix };
        return command.Printing(async (client, parsed, stop) =>
        {
            var path = $"/v1/schedules?prefix={Uri.EscapeDataString(parsed.GetValue(prefix) ?? "")}";
            var schedules = await client.ListAsync(path, "schedules", stop).ToListAsync(stop);
            string[] columns = ["schedule", "status", "when", "does", "next", "latest"];
            return new Printout(new { schedules }, () => Tables.Print(columns, schedules.Select(Schedule.Of), each =>
            {
                var latest = each.Recent is [var run, ..] ? $"{Words.Of(run.Outcome)} {Time(run.ScheduledAt)}" : "";
                var next = each.Next is [var first, ..] ? Time(first) : "";
                return [each.Name, Words.Of(each.Status), When(each.Definition), Does(each.Definition.Target), next, latest];
            }));
        });
    }

    private static Command Show()
    {
        var next = new Option<int>("--next") { Description = "How many occurrences to list", DefaultValueFactory = _ => 5 };
        var command = new Command("show", "Shows a schedule with its next and its latest runs") { Name, next.Between(0, 1000) };
        return command.Calling((cluster, parsed) => cluster.Schedules.GetAsync(NameOf(parsed), parsed.GetValue(next)), Print);
    }

    private static Command Delete() => new Command("delete", "Deletes a schedule; its runs go on") { Name }.Printing(
        async (client, parsed, cancellation) => new Printout(
            await client.ResponseOfAsync(cluster => cluster.Schedules.DeleteAsync(NameOf(parsed), cancellation)),
            $"schedule {parsed.GetValue(Name)} is deleted"));

    private static void Print(JsonElement json)
    {
        var schedule = Schedule.Of(json);
        var definition = schedule.Definition;
        Fields.Print(
            ("schedule", schedule.Name), ("status", Words.Of(schedule.Status)), ("problem", schedule.Problem), ("when", When(definition)),
            ("does", $"{Does(definition.Target)} {definition.Target.Input}"), ("overlap", Words.Of(definition.Overlap)),
            ("missed", Words.Of(definition.Missed)), ("owner", schedule.Owner), ("runs", $"{schedule.Runs}"));
        Fields.Print([.. schedule.Next.Select(time => ("next", (string?)Time(time)))]);
        if (schedule.Recent.Count > 0)
        {
            Tables.Print(
                ["scheduled", "outcome", "count", "run or reason"],
                schedule.Recent,
                run => [Time(run.ScheduledAt), Words.Of(run.Outcome), $"{run.Count}", PlainText.OneLine(run.RunId ?? run.Reason!)],
                wrapsLast: true);
        }
    }

    private static string When(ScheduleDefinition definition) => PlainText.OneLine(
        (definition.Every is { } every ? $"every {every}" : $"{definition.Cron} ({definition.TimeZone ?? "UTC"})")
        + (definition.StartAt is { } start ? $" from {Time(start)}" : "") + (definition.EndAt is { } end ? $" until {Time(end)}" : ""));

    private static string Does(ScheduleTarget target) => PlainText.OneLine($"{Words.Of(target.Kind)} {target.Name}");

    private static string Time(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    private static string NameOf(ParseResult parsed) => ApiCalls.Checked("schedule", parsed.GetValue(Name)!);
}

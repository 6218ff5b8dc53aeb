using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster readmodel list|show|rebuild|pause|resume|skip</c>: for all nodes, whichever is asked.</summary>
internal static class ReadModelCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);
    private static readonly Option<string> Output = CommandRun.OutputOption();
    private static readonly Argument<string> Name = new("name") { Description = "The read model" };
    private static readonly Option<bool> Force = new("--force") { Description = "Also if the source has lost events" };
    private static readonly Option<bool> NoWait = new("--no-wait") { Description = "End once the rebuild has begun" };

    private delegate Task<ReadModelReports> Call(ReadModelsClient models, ParseResult parsed, CancellationToken cancellation);

    public static Command Create() => new("readmodel", "Shows, rebuilds, pauses and resumes the read models of all nodes")
    {
        With(new("list", "Shows how far each read model is at each node"), (models, _, stop) => models.ListAsync(stop)),
        With(new("show", "Shows one read model with its tables and what it has skipped") { Name },
            (models, parsed, stop) => models.GetAsync(parsed.GetValue(Name)!, stop)),
        With(new("rebuild", "Builds new tables beside the old ones, then swaps them") { Name, Force, NoWait }, RebuildAsync),
        With(new("pause", "Stops a read model until it is resumed") { Name },
            (models, parsed, stop) => models.PauseAsync(parsed.GetValue(Name)!, stop)),
        With(new("resume", "Resumes a paused read model") { Name },
            (models, parsed, stop) => models.ResumeAsync(parsed.GetValue(Name)!, stop)),
        With(new("skip", "Skips the event at which a read model has failed") { Name },
            (models, parsed, stop) => models.SkipAsync(parsed.GetValue(Name)!, stop)),
    };

    private static Command With(Command command, Call call)
    {
        command.Options.Add(Output);
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            Task<JsonElement>? sent = null;
            var calls = client.WithRetries() with { OnSend = sending => sent = sending };
            var all = await call(new ReadModelsClient(calls), parsed, cancellation);
            var json = JsonSerializer.SerializeToElement(all, JsonSerializerOptions.Web);
            new Printout(json, () => Print(all.ReadModels, withDetails: command.Name == "show")).PrintAs(parsed.GetValue(Output));
            Printout.PrintUnchanged(await sent!);

            var isPartial = all.Unreachable.Count > 0 && command.Name is not ("list" or "show")
                && all.ReadModels.Any(model => model.Database == "sqlite");
            if (all.Unreachable.Count > 0)
            {
                var silent = $"no answer from {string.Join(", ", all.Unreachable)}";
                Stdio.Error.WriteLine(isPartial ? $"error: {silent}: repeat the command once all members are back" : silent);
            }

            var hasFailed = command.Name == "rebuild" && all.ReadModels.Any(model => model.State is "failed" or "paused");
            return isPartial || hasFailed ? ExitCodes.Failed : ExitCodes.Ok;
        });
    }

    private static async Task<ReadModelReports> RebuildAsync(ReadModelsClient models, ParseResult parsed, CancellationToken cancellation)
    {
        var name = parsed.GetValue(Name)!;
        var all = await models.RebuildAsync(name, parsed.GetValue(Force), cancellation);
        var (missed, shown) = (all.Unreachable, "");
        while (!parsed.GetValue(NoWait) && IsUnderWay(all.ReadModels))
        {
            var progress = string.Join(", ", all.ReadModels.Select(model => $"{model.Node} {StateOf(model)}"));
            if (progress != shown)
            {
                Stdio.Error.WriteLine(shown = progress);
            }

            await Task.Delay(ProgressInterval, cancellation);
            all = await models.GetAsync(name, cancellation);
        }

        return all with { Unreachable = [.. missed.Union(all.Unreachable)] };
    }

    /// <summary>A read model without tables is starting at all nodes until one has made them, or has failed.</summary>
    private static bool IsUnderWay(IReadOnlyList<ReadModelReport> models) => models.Any(model => model.State == "rebuilding")
        || (models.Count > 0 && models.All(model => model.State == "starting"));

    private static string StateOf(ReadModelReport model) => model.Rebuild is { } built ? $"{model.State} {built.Percent}%" : model.State;

    private static void Print(IReadOnlyList<ReadModelReport> models, bool withDetails)
    {
        Tables.Print(["read model", "node", "source", "state", "position", "lag", "skipped"], models, model =>
        {
            string[] texts = [model.Name, model.Node, $"{model.Source} {model.From}", StateOf(model)];
            return [.. texts.Select(PlainText.OneLine), $"{model.Position}", $"{model.Lag}", $"{model.Skipped}"];
        });
        var notes = models.SelectMany(model => new[]
        {
            withDetails ? $"tables in {model.Database}: {string.Join(", ", model.Tables)}" : null,
            withDetails && model.LastSkipped is { } skipped ? $"last skipped: {skipped}" : null,
            model.IsSuperseded ? "the tables follow another node's newer declaration" : null,
            model.Problem,
        }.OfType<string>().Select(note => (model.Name, model.Node, Note: note)));
        foreach (var same in notes.GroupBy(each => (each.Name, each.Note), each => each.Node))
        {
            Stdio.Out.WriteLine(PlainText.OneLine($"{same.Key.Name} at {string.Join(", ", same)}: {same.Key.Note}"));
        }
    }
}

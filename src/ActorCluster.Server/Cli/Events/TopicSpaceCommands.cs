using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster topic spread</c> and <c>actorcluster forward add|list|delete</c>: topics across spaces.</summary>
internal static class TopicSpaceCommands
{
    private static readonly Option<string> From = new("--from-space") { Description = "The space to copy from", Required = true };
    private static readonly Option<string?> Source = Text("--from-topic", "The topic there. Default: the same name");

    public static Command Spread()
    {
        var partitions = new Option<int>("--partitions") { Description = "How many partitions it has", Required = true };
        var spaces = new Option<string>("--over") { Description = "The spaces that share them, comma-separated", Required = true };
        var command = new Command("spread", "Creates a topic for Kafka clients whose partitions are in several spaces")
        {
            Topic, partitions, spaces,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var names = parsed.GetValue(spaces)!.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            await new SpacesClient(client).SpreadTopicAsync(parsed.GetValue(Topic)!, parsed.GetValue(partitions), names, cancellation);
            return Printout.Done($"topic {parsed.GetValue(Topic)} is spread over {string.Join(", ", names)}");
        });
    }

    public static Command Forward()
    {
        var first = new Option<bool>("--from-first") { Description = "Begin with the source's first event, instead of its next one" };
        return new("forward", "Copies another space's topic into this space, each event once")
        {
            new Command("add", "Begins to forward into a topic") { Topic, From, Source, first }.Printing(async (client, parsed, stop) =>
            {
                await new SpacesClient(client).AddForwardAsync(RuleOf(parsed), parsed.GetValue(first), stop);
                return Printout.Done("added");
            }),
            new Command("list", "Lists the rules that forward into this space").Calling(
                (cluster, _) => cluster.Spaces.ListForwardsAsync(),
                all => EventAnswers.PrintTable(all.GetProperty("forwards"), "topic", "sourceSpace", "sourceTopic", "position")),
            new Command("delete", "Ends a forwarding") { Topic, From, Source }.Printing(async (client, parsed, stop) =>
                await new SpacesClient(client).DeleteForwardAsync(RuleOf(parsed), stop)
                    ? Printout.Done("deleted")
                    : throw new ActorClusterException(ErrorCodes.NotFound, "there is no such rule")),
        };
    }

    private static TopicForward RuleOf(ParseResult parsed) =>
        new(parsed.GetValue(From)!, parsed.GetValue(Source) ?? parsed.GetValue(Topic)!, parsed.GetValue(Topic)!);
}

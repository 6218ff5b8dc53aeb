using System.CommandLine;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster loss list</c> and <c>accept</c>.</summary>
internal static class LossCommand
{
    public static Command Create() => new("loss", "Handles events whose only copy is damaged")
    {
        Calling(new("list", "Shows the lost offsets that reads and the scrub have found"), new(HttpMethod.Get, "/v1/losses"), "are lost"),
        Calling(
            new("accept", "Gives up the lost events for good, so that their readers go on"),
            new(HttpMethod.Post, "/v1/losses/accept"),
            "are given up"),
    };

    private static Command Calling(Command command, ApiRequest request, string state) => command.Printing(async (client, _, cancellation) =>
    {
        var all = await EverySpace.CallAsync(client, space => space.SendAsync(request, Repetition.Idempotent, cancellation), cancellation);
        var losses = (
            from each in all.Results
            from lost in each.Result.GetProperty("losses").EnumerateArray()
            select new
            {
                space = each.Space,
                topic = lost.GetProperty("topic").GetString(),
                firstOffset = lost.GetProperty("firstOffset").GetInt64(),
                lastOffset = lost.GetProperty("lastOffset").GetInt64(),
            }).ToList();
        var lines = losses.Select(lost =>
            $"space {lost.space}: offsets {lost.firstOffset} to {lost.lastOffset} of topic '{lost.topic}' {state}");
        return new Printout(new { losses }, lines.DefaultIfEmpty("no lost events are known")) { ExitCode = all.ExitCode };
    });
}

using System.CommandLine;
using ActorCluster.Client.Wire;
using ActorCluster.Replication.Persistence;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster loss list</c> and <c>accept</c>.</summary>
internal static class LossCommand
{
    public static Command Create() => new("loss", "Handles data whose only copy is damaged or missing")
    {
        new Command("list", "Shows the lost offsets that reads and the scrub have found").Printing((client, _, cancellation) =>
            CallAsync(client, new(HttpMethod.Get, "/v1/losses"), "are lost", cancellation)),
        Accept(),
    };

    private static Command Accept()
    {
        var data = new Option<DirectoryInfo?>("--data")
        {
            Description = "The folder of a node that has refused to start because of lost writes. Its next start goes on without them",
        };
        return new Command("accept", "Gives up lost events for good, so that their readers go on") { data }
            .Printing((client, parsed, cancellation) => parsed.GetValue(data) is { } folder
                ? Task.FromResult(AcceptIn(folder))
                : CallAsync(client, new(HttpMethod.Post, "/v1/losses/accept"), "are given up", cancellation));
    }

    private static Printout AcceptIn(DirectoryInfo folder) => folder.Exists && LostWrites.AcceptUnder(folder.FullName) is [_, ..] losses
        ? new(new { losses }, [.. losses, "This loss is accepted. Start the node again."])
        : throw new FormatException($"no start has found lost writes in {folder}");

    private static async Task<Printout> CallAsync(ClusterCalls client, ApiRequest request, string state, CancellationToken cancellation)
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
    }
}

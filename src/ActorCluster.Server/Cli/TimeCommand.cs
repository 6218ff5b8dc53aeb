using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Administration;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster time reset</c>.</summary>
internal static class TimeCommand
{
    public static Command Create() => new("time", "Corrects the log's time") { Reset() };

    private static Command Reset()
    {
        var command = new Command("reset", "Sets the time of all spaces' logs back to the members' clocks, after those were ahead");
        return command.Printing(async (client, _, cancellation) =>
        {
            var all = await EverySpace.CallAsync(client, space => ResetAsync(space, cancellation), cancellation);
            var others = all.Results.Skip(1).Select(each => $"space {each.Space}: {TextOf(each.Result)}");
            return new Printout(all.Results[0].Result, others.Prepend(TextOf(all.Results[0].Result))) { ExitCode = all.ExitCode };
        });
    }

    private static Task<JsonElement> ResetAsync(ClusterCalls space, CancellationToken cancellation)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(new { nowUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() });
        return space.SendAsync(new(HttpMethod.Post, "/v1/time/reset", body), Repetition.Idempotent, cancellation);
    }

    private static string TextOf(JsonElement reply)
    {
        var now = reply.GetProperty("now").GetDateTimeOffset();
        var setBackMs = reply.GetProperty("setBackMs").GetInt64();
        return setBackMs == 0
            ? "the log's time is not ahead; nothing was changed"
            : $"the log's time was set back from {now.AddMilliseconds(setBackMs):u} to {now:u}";
    }
}

using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster time reset</c>.</summary>
internal static class TimeCommand
{
    public static Command Create() => new("time", "Corrects the log's time") { Reset() };

    private static Command Reset()
    {
        var command = new Command("reset", "Sets the log's time back to the members' clocks, after those were ahead");
        return command.Printing(async (client, _, cancellation) =>
        {
            var body = JsonSerializer.SerializeToUtf8Bytes(new { nowUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() });
            var reply = await client.SendAsync(new(HttpMethod.Post, "/v1/time/reset", body), Repetition.Idempotent, cancellation);
            var (now, setBackMs) = (reply.GetProperty("now").GetDateTimeOffset(), reply.GetProperty("setBackMs").GetInt64());
            return new Printout(reply, setBackMs == 0
                ? "the log's time is not ahead; nothing was changed"
                : $"the log's time was set back from {now.AddMilliseconds(setBackMs):u} to {now:u}");
        });
    }
}

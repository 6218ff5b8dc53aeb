using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster register get|set|cas|delete</c>.</summary>
internal static class RegisterCommand
{
    private static readonly Argument<string> Key = new("key") { Description = "The register" };
    private static readonly Argument<string> Value = new("value") { Description = "The value; '-' reads it from standard input" };

    private static readonly Argument<long> Version =
        new Argument<long>("version") { Description = "The version that the register must have; 0: it must not exist" }.AtLeast(0);

    private static readonly Option<long?> IfVersion =
        new Option<long?>("--version") { Description = "Only if the register has this version" }.AtLeast(0);

    public static Command Create() => new("register", "Reads and writes registers: single keys that need no leader")
    {
        With(new("get", "Reads a register; exit code 1 if it is missing") { Key }, (all, key, _) => all.GetAsync(key), PrintValue),
        With(
            new("set", "Writes a register and prints its version") { Key, Value },
            async (all, key, parsed) => await all.SetAsync(key, await ValueOfAsync(parsed))),
        With(
            new("cas", "Writes a register if it has a version, and prints the new one; exit code 1 if it has another")
            {
                Key, Version, Value,
            },
            async (all, key, parsed) => await all.SetIfVersionAsync(key, await ValueOfAsync(parsed), parsed.GetValue(Version))),
        With(
            new("delete", "Deletes a register; exit code 1 if it is missing") { Key, IfVersion },
            (all, key, parsed) => parsed.GetValue(IfVersion) is { } only ? all.DeleteIfVersionAsync(key, only) : all.DeleteAsync(key)),
    };

    private static Command With(
        Command command, Func<IRegistersClient, string, ParseResult, Task> call, Action<JsonElement>? print = null) =>
        command.Printing(async (client, parsed, cancellation) =>
        {
            var key = ApiCalls.Checked("register", parsed.GetValue(Key)!);
            var answer = await client.ResponseOfAsync(cluster => call(cluster.Registers, key, parsed)).WaitAsync(cancellation);

            // For the client, a missing register or another version is a result.
            return answer.Text("error") is { } error
                ? throw new ActorClusterException(answer.Text("code")!, error)
                : Printout.Of(answer, print ?? (_ => Stdio.Out.WriteLine(answer.GetProperty("version"))));
        });

    private static void PrintValue(JsonElement answer)
    {
        if (answer.Text("value") is { } text)
        {
            Stdio.Out.WriteLine(text);
        }
        else
        {
            Stdio.RawOut.Write(answer.GetProperty("base64").GetBytesFromBase64());
        }
    }

    private static Task<byte[]> ValueOfAsync(ParseResult parsed) => Stdio.ValueOfAsync(parsed.GetValue(Value)!, CancellationToken.None);
}

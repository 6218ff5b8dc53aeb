using System.CommandLine;
using System.Text;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster register get|set|cas|delete</c>.</summary>
internal static class RegisterCommand
{
    private static readonly Option<string?> Endpoints = CommandRun.EndpointsOption();
    private static readonly Option<string> Output = CommandRun.OutputOption();
    private static readonly Argument<string> Key = new("key") { Description = "The register" };
    private static readonly Argument<string> Value = new("value") { Description = "The value; '-' reads it from standard input" };

    public static Command Create() => new("register", "Reads and writes registers: single keys that need no leader") { Get(), Set(), CompareAndSet(), Delete() };

    private static Command Get()
    {
        var command = new Command("get", "Reads a register; exit code 1 where there is none") { Key, Output };
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var answer = await client.CallAsync(HttpMethod.Get, PathOf(parsed), null, cancellation);
            if (parsed.GetValue(Output) == "json")
            {
                Stdio.Out.WriteLine(answer.GetRawText());
            }
            else if (answer.GetProperty("value").GetString() is { } text)
            {
                Stdio.Out.WriteLine(text);
            }
            else
            {
                await Stdio.RawOut.WriteAsync(answer.GetProperty("base64").GetBytesFromBase64(), cancellation);
            }

            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command Set()
    {
        var command = new Command("set", "Writes a register and prints its version") { Key, Value, Output };
        command.OnCluster(Endpoints, (client, parsed, cancellation) => WriteAsync(client, parsed, HttpMethod.Put, null, cancellation));
        return command;
    }

    private static Command CompareAndSet()
    {
        var version = new Argument<long>("version") { Description = "The version that the register must have; 0: it must not exist" }.AtLeast(0);
        var command = new Command("cas", "Writes a register if it has a version, and prints the new one; exit code 1 where it has another") { Key, version, Value, Output };
        command.OnCluster(Endpoints, (client, parsed, cancellation) => WriteAsync(client, parsed, HttpMethod.Put, parsed.GetValue(version), cancellation));
        return command;
    }

    private static Command Delete()
    {
        var version = new Option<long?>("--version") { Description = "Only if the register has this version" }.AtLeast(0);
        var command = new Command("delete", "Deletes a register; exit code 1 where there is none") { Key, version, Output };
        command.OnCluster(Endpoints, (client, parsed, cancellation) => WriteAsync(client, parsed, HttpMethod.Delete, parsed.GetValue(version), cancellation));
        return command;
    }

    private static async Task<int> WriteAsync(ClusterCalls client, ParseResult parsed, HttpMethod method, long? version, CancellationToken cancellation)
    {
        var body = method == HttpMethod.Put ? await BytesOf(parsed.GetValue(Value)!, cancellation) : [];
        var path = PathOf(parsed) + (version is null ? "" : $"?version={version}");
        var answer = await client.UploadAsync(method, path, body, cancellation);
        Stdio.Out.WriteLine(parsed.GetValue(Output) == "json" ? answer.GetRawText() : answer.GetProperty("version").GetRawText());
        return ExitCodes.Ok;
    }

    private static string PathOf(ParseResult parsed) => "/v1/registers/" + ApiCalls.PathName("register", parsed.GetValue(Key)!);

    private static async Task<byte[]> BytesOf(string value, CancellationToken cancellation)
    {
        if (value != "-")
        {
            return Encoding.UTF8.GetBytes(value);
        }

        using var bytes = new MemoryStream();
        await Stdio.OpenInput().CopyToAsync(bytes, cancellation);
        return bytes.ToArray();
    }
}

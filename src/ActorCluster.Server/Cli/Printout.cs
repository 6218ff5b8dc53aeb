using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary>The result of a command, in both forms that <c>--output</c> can choose.</summary>
/// <param name="Json">A <see cref="JsonElement"/>, which is printed as it came, or an object to serialize.</param>
/// <param name="Print">Prints it for people.</param>
internal sealed record Printout(object Json, Action Print)
{
    public Printout(object json, params IEnumerable<string> lines)
        : this(json, () => lines.Select(PlainText.OneLine).ToList().ForEach(Stdio.Out.WriteLine))
    {
    }

    public int ExitCode { get; init; } = ExitCodes.Ok;

    /// <summary>Why the command has failed although it has a result; empty if it has not.</summary>
    public IReadOnlyList<string> Errors { get; init; } = [];

    /// <summary>A change without an effect also says so, on standard error.</summary>
    public static Printout Of(JsonElement json, Action<JsonElement> print) => new(json, () =>
    {
        print(json);
        PrintUnchanged(json);
    });

    /// <summary>One line: that the change is done, or why it had no effect.</summary>
    public static Printout OfChange(JsonElement json, string done) => new(json, UnchangedIn(json) ?? done);

    public static void PrintUnchanged(JsonElement json)
    {
        if (UnchangedIn(json) is { } line)
        {
            Stdio.Error.WriteLine(PlainText.OneLine(line));
        }
    }

    public static string? UnchangedIn(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(Changes.Field, out var why) ? $"nothing has changed: {why}" : null;

    public static Printout OfList(string name, IEnumerable<string> lines) => new(new Dictionary<string, object> { [name] = lines }, lines);

    /// <summary>The answer of a change that has no result.</summary>
    public static Printout Done(string message) => new(new { message }, message);

    /// <returns>The exit code.</returns>
    public int PrintAs(string? output)
    {
        if (output == "json")
        {
            Stdio.Out.WriteLine(Json is JsonElement json ? json.GetRawText() : JsonSerializer.Serialize(Json, HttpReplies.Json));
        }
        else
        {
            Print();
        }

        return Errors.Count == 0 ? ExitCode : CommandRun.Fail(ExitCodes.Failed, Errors);
    }
}

/// <summary>Makes commands that ask the cluster and print one <see cref="Printout"/>.</summary>
internal static class PrintingCommands
{
    public static Command Printing(this Command command, Func<ClusterCalls, ParseResult, CancellationToken, Task<Printout>> ask)
    {
        var output = CommandRun.OutputOption();
        command.Options.Add(output);
        return command.OnCluster(
            async (client, parsed, cancellation) => (await ask(client, parsed, cancellation)).PrintAs(parsed.GetValue(output)));
    }

    /// <summary>Makes a command of one call of the client. <c>--output json</c> prints the node's response.</summary>
    public static Command Calling(this Command command, Func<ActorClusterClient, ParseResult, Task> call, Action<JsonElement> print) =>
        command.Printing(async (client, parsed, cancellation) =>
            Printout.Of(await client.ResponseOfAsync(cluster => call(cluster, parsed)).WaitAsync(cancellation), print));

    /// <summary>The same for a change that people are told of in one line.</summary>
    public static Command Calling(this Command command, Func<ActorClusterClient, ParseResult, Task> call, string done) =>
        command.Printing(async (client, parsed, cancellation) =>
            Printout.OfChange(await client.ResponseOfAsync(cluster => call(cluster, parsed)).WaitAsync(cancellation), done));

    /// <summary>Makes a command of reads, whose consistency the user can choose.</summary>
    public static Command Reading(
        this Command command, Func<ClusterCalls, ParseResult, CancellationToken, Task<JsonElement>> read, Action<JsonElement> print)
    {
        var level = new ReadOptions(command);
        return command.Printing(async (client, parsed, cancellation) =>
            Printout.Of(await read(level.Apply(client, parsed), parsed, cancellation), print));
    }

    /// <summary>The value of an argument that names a thing of the argument's own name, such as a topic.</summary>
    /// <exception cref="FormatException">It is no name; says why.</exception>
    public static string NameOf(this ParseResult parsed, Argument<string> argument) =>
        ApiCalls.Checked(argument.Name, parsed.GetValue(argument)!);
}

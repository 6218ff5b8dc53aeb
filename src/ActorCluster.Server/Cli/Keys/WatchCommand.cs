using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster kv watch</c>.</summary>
internal static class WatchCommand
{
    public static Command Create()
    {
        var key = new Argument<string>("key") { Description = "The key" };
        var prefix = new Option<bool>("--prefix") { Description = "Every key that begins with this one" };
        var from = new Option<long?>("--from") { Description = "The first revision. Default: the next one" }.AtLeast(1);
        var existing = new Option<bool>("--existing") { Description = "Begin with the keys that are there" };
        var count = new Option<long?>("--count") { Description = "Stop after this many changes" }.AtLeast(1);
        var output = CommandRun.OutputOption();
        var command = new Command("watch", "Prints the changes of a key as they happen") { key, prefix, from, existing, count, output };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            var calls = client.WithRetries();
            using var pipe = new OutputPipe();
            var (left, isJson) = (parsed.GetValue(count), parsed.GetValue(output) == "json");
            var options = new WatchOptions
            {
                IsPrefix = parsed.GetValue(prefix),
                From = parsed.GetValue(from) ?? 0,
                WithExisting = parsed.GetValue(existing),
            };
            await await Task.WhenAny(PrintAsync(), pipe.WhenClosedAsync(cancellation));
            return ExitCodes.Ok;

            async Task PrintAsync()
            {
                await foreach (var change in new KeysClient(calls).WatchAsync(parsed.GetValue(key)!, options, cancellation))
                {
                    if (!pipe.WriteLine(isJson ? Json(change) : Line(change)) || --left == 0)
                    {
                        return;
                    }
                }
            }
        });
    }

    private static string Line(KeyChange change) => change.Current is { } put
        ? $"{change.Revision}\tput\t{PlainText.OneLine($"{change.Key}")}\t{PlainText.OneLine($"{put.Value}")}"
        : $"{change.Revision}\tdelete\t{PlainText.OneLine($"{change.Key}")}";

    private static string Json(KeyChange change) => JsonSerializer.Serialize(
        new
        {
            revision = change.Revision,
            type = change.Current is null ? "delete" : "put",
            key = change.Key.ToString(),
            value = change.Current?.Value.ToString(),
            keyBase64 = KvCommand.Base64UnlessText(change.Key.Span),
            valueBase64 = change.Current is { } put ? KvCommand.Base64UnlessText(put.Value.Span) : null,
        },
        KvCommand.WithoutNulls);
}

using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Cli.Keys;
using ActorCluster.Server.Terminal;
using Google.Protobuf;
using KeyChange = ActorCluster.Client.KeyChange;
using KeysClient = ActorCluster.Client.KeysClient;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster kv put|get|del|watch|compact</c>.</summary>
internal static class KvCommand
{
    public static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };
    private static readonly Option<string> Output = CommandRun.OutputOption();
    private static readonly Argument<string> Key = new("key") { Description = "The key" };
    private static readonly Option<bool> Prefix = new("--prefix") { Description = "Every key that begins with this one" };

    public static Command Create() =>
        new("kv", "Reads and writes keys") { Put(), Get(), Delete(), TxnCommand.Create(), Watch(), Compact() };

    private static Command Put()
    {
        var value = new Argument<string>("value") { Description = "The value; '-' reads it from standard input" };
        var lease = new Option<string?>("--lease") { Description = "Delete the key when this lease ends", HelpName = "ID" };
        return new Command("put", "Writes a key") { Key, value, lease }.Printing(async (client, parsed, cancellation) =>
        {
            var key = Encoding.UTF8.GetBytes(parsed.GetValue(Key)!);
            var bytes = await Stdio.ValueOfAsync(parsed.GetValue(value)!, cancellation);
            var id = parsed.GetValue(lease) is { } given ? LeaseCommand.ParseId(given) : 0;
            var revision = await new KeysClient(client).PutWithLeaseAsync(key, bytes, id, cancellation);
            return new Printout(new { revision }, "OK");
        });
    }

    private static Command Get()
    {
        var local = new Option<bool>("--local") { Description = "Read the node's own state, without asking the leader" };
        var raw = new Option<bool>("--raw") { Description = "Print the value of one key without a line end" };
        var command = new Command("get", "Reads a key; exit code 1 if it is missing") { Key, Prefix, local, raw, Output };
        var read = new ReadOptions(command);
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(raw) && (parsed.GetValue(Prefix) || parsed.GetValue(Output) == "json"))
            {
                throw new FormatException("--raw prints one value as it is: leave out --prefix and --output json");
            }

            var (key, end) = Range(parsed);
            var metadata = read.Metadata(parsed);
            var request = new RangeRequest { Key = key, RangeEnd = end, Serializable = parsed.GetValue(local) };
            var response = await new Attempts(client, Repetition.Read).RunAsync(
                node => node.CallWithMetadataAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, metadata, cancellation),
                cancellation);
            if (parsed.GetValue(Output) == "json")
            {
                var rows = response.Kvs.Select(JsonOf);
                Stdio.Out.WriteLine(JsonSerializer.Serialize(new { revision = response.Header.Revision, kvs = rows, proof = ReadOptions.Proof(metadata) }, WithoutNulls));
            }
            else if (parsed.GetValue(raw) && response.Kvs is [{ Value: var value }])
            {
                Stdio.RawOut.Write(value.Span);
            }
            else
            {
                Print(response.Kvs, withKeys: parsed.GetValue(Prefix));
            }

            return response.Kvs.Count > 0 ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    private static Command Delete() => new Command("del", "Deletes a key and prints how many keys were deleted") { Key, Prefix }.Printing(
        async (client, parsed, cancellation) =>
        {
            var (key, end) = Range(parsed);
            var request = new DeleteRangeRequest { Key = key, RangeEnd = end };
            var response = await client.CallAsync(
                "/etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.Parser, Repetition.OnlyIfNotDone, cancellation);
            return new Printout(new { revision = response.Header.Revision, deleted = response.Deleted }, $"{response.Deleted}");
        });

    private static Command Watch()
    {
        var from = new Option<long?>("--from") { Description = "The first revision. Default: the next one" }.AtLeast(1);
        var existing = new Option<bool>("--existing") { Description = "Begin with the existing keys" };
        var count = new Option<long?>("--count") { Description = "Stop after this many changes" }.AtLeast(1);
        var command = new Command("watch", "Prints the changes of a key as they happen") { Key, Prefix, from, existing, count, Output };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            var calls = client.WithRetries();
            using var pipe = new OutputPipe();
            var (left, isJson) = (parsed.GetValue(count), parsed.GetValue(Output) == "json");
            var options = new ActorCluster.Client.WatchOptions
            {
                IsPrefix = parsed.GetValue(Prefix),
                From = parsed.GetValue(from) ?? 0,
                WithExisting = parsed.GetValue(existing),
            };
            await await Task.WhenAny(PrintAsync(), pipe.WhenClosedAsync(cancellation));
            return ExitCodes.Ok;

            async Task PrintAsync()
            {
                await foreach (var change in new KeysClient(calls).WatchAsync(parsed.GetValue(Key)!, options, cancellation))
                {
                    if (!pipe.WriteLine(isJson ? JsonLineOf(change) : LineOf(change)) || --left == 0)
                    {
                        return;
                    }
                }
            }
        });
    }

    private static string LineOf(KeyChange change) => change.Current is { } put
        ? $"{change.Revision}\tput\t{PlainText.OneLine($"{change.Key}")}\t{PlainText.OneLine($"{put.Value}")}"
        : $"{change.Revision}\tdelete\t{PlainText.OneLine($"{change.Key}")}";

    private static string JsonLineOf(KeyChange change) => JsonSerializer.Serialize(
        new
        {
            revision = change.Revision,
            type = change.Current is null ? "delete" : "put",
            key = change.Key.ToString(),
            value = change.Current?.Value.ToString(),
            keyBase64 = Base64UnlessText(change.Key.Span),
            valueBase64 = change.Current is { } put ? Base64UnlessText(put.Value.Span) : null,
        },
        WithoutNulls);

    private static Command Compact()
    {
        var revision = new Argument<long>("revision") { Description = "The oldest revision that stays readable" }.AtLeast(1);
        return new Command("compact", "Removes old versions of keys") { revision }.Printing(async (client, parsed, cancellation) =>
        {
            await new KeysClient(client).CompactAsync(parsed.GetValue(revision), cancellation);
            return Printout.Done("OK");
        });
    }

    public static object JsonOf(KeyValue pair) => new
    {
        key = pair.Key.ToStringUtf8(),
        value = pair.Value.ToStringUtf8(),
        version = pair.Version,
        createRevision = pair.CreateRevision,
        modRevision = pair.ModRevision,
        lease = pair.Lease == 0 ? null : $"{pair.Lease:x16}",
        keyBase64 = Base64UnlessText(pair.Key.Span),
        valueBase64 = Base64UnlessText(pair.Value.Span),
    };

    /// <summary>Prints the bytes as they were written: they need not be text.</summary>
    public static void Print(IEnumerable<KeyValue> pairs, bool withKeys)
    {
        var output = new BufferedStream(Stdio.RawOut);
        foreach (var pair in pairs)
        {
            if (withKeys)
            {
                output.Write(pair.Key.Span);
                output.Write("\t"u8);
            }

            output.Write(pair.Value.Span);
            output.Write(Encoding.UTF8.GetBytes(Environment.NewLine));
        }

        output.Flush();
    }

    /// <summary>Bytes that JSON cannot hold as text; null where it can.</summary>
    private static string? Base64UnlessText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) ? null : Convert.ToBase64String(bytes);

    private static (ByteString Key, ByteString End) Range(ParseResult parsed)
    {
        var key = Encoding.UTF8.GetBytes(parsed.GetValue(Key)!);
        var keys = parsed.GetValue(Prefix) ? Core.Kv.KeyRange.Prefix(key) : Core.Kv.KeyRange.Single(key);
        return (ByteString.CopyFrom(keys.Key.Span), ByteString.CopyFrom(keys.End.Span));
    }
}

using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster publish TOPIC [DATA]</c>.</summary>
internal sealed class PublishCommand(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
{
    private static readonly Argument<string?> Data = OptionalArgument(
        "data", "The event's data, JSON or text; without it or with -, each line of standard input that is not blank is an event");

    private static readonly Option<string?> Type = Text("--type", "What kind of event it is");
    private static readonly Option<string?> Key = Text("--key", "What the event is about; a group keeps the order of each key");
    private static readonly Option<string?> Id = Text("--id", "A message ID, which is stored once; further events get ID#2, ID#3, ...");
    private static readonly Option<string[]> Header = new("--header") { Description = "NAME=VALUE; repeatable" };
    private static readonly Option<string?> Put = Text("--put", "KEY=VALUE: write this key too, in one transaction with all events");
    private static readonly Option<string> Output = CommandRun.OutputOption();

    private static readonly Option<bool> Envelope = new("--envelope")
    {
        Description = "Each event is an object with data, and may have its own key, type, messageId and headers",
    };

    private static readonly Option<long?> Expected =
        new Option<long?>("--expected-last-offset") { Description = "Publish only if this is the topic's last offset" }.AtLeast(0);

    private static readonly Option<long?> IfVersion =
        new Option<long?>("--if-version") { Description = "With --put: only if the key has this version; 0: if it is new" }.AtLeast(0);

    private static readonly Option<long?> ExpectedVersion = new Option<long?>("--expected-version")
    {
        Description = "With --key: publish only if the key has this version; 0: if it is new",
    }.AtLeast(0);

    private static readonly Option<string?> Delay = Text("--delay", "The events enter the topic after this time, like 15m");
    private static readonly Option<string?> At = Text("--deliver-at", "The events enter the topic at a time like 2030-01-31T12:00:00Z");
    private static readonly Option<string?> Expiry = Text("--expires-after", "Groups skip the events once they are this old");

    private readonly string _path = $"{TopicsClient.PathOf(parsed.NameOf(Topic))}/events?envelope=true";
    private readonly Dictionary<string, string> _headers = [];
    private readonly StrayText _stray = new();
    private long? _expected = parsed.GetValue(Expected);
    private long? _version = parsed.GetValue(ExpectedVersion);
    private long _count;

    public static Command Create()
    {
        var command = new Command("publish", "Publishes events, and creates the topic if it is missing")
        {
            Topic, Data, Type, Key, Id, Header, Envelope, Expected, ExpectedVersion, Delay, At, Expiry, Put, IfVersion, Output,
        };
        return command.OnCluster((to, line, stop) => new PublishCommand(to, line, stop).RunAsync());
    }

    private static (string Name, string Value) Pair(Option option, string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        ? (name, value)
        : throw new FormatException($"{option.Name}: give NAME=VALUE, not '{PlainText.OneLine(text)}'");

    private async Task<int> RunAsync()
    {
        foreach (var (name, value) in (parsed.GetValue(Header) ?? []).Select(text => Pair(Header, text)))
        {
            _headers[name] = value;
        }

        if (_version is not null && string.IsNullOrEmpty(parsed.GetValue(Key)))
        {
            throw new FormatException("--expected-version needs --key");
        }

        if (parsed.GetValue(Put) is { } put)
        {
            await PutAndPublishAsync(Pair(Put, put));
            return ExitCodes.Ok;
        }

        if (parsed.GetValue(IfVersion) is not null)
        {
            throw new FormatException("--if-version needs --put");
        }

        await foreach (var batch in TextBatches.ReadAsync(TextsAsync(), cancellation))
        {
            await PublishBatchAsync(batch);
        }

        return ExitCodes.Ok;
    }

    /// <summary>The events before a wrong envelope are published, wherever their batch ends.</summary>
    private async Task PublishBatchAsync(IReadOnlyList<string> texts)
    {
        List<NewEvent> events = [];
        try
        {
            foreach (var text in texts)
            {
                events.Add(EventOf(text));
            }
        }
        catch (FormatException) when (events.Count > 0)
        {
            await PublishAsync(events);
            throw;
        }

        await PublishAsync(events);
    }

    private async IAsyncEnumerable<string> TextsAsync()
    {
        if (parsed.GetValue(Data) is { } data and not "-")
        {
            yield return data;
            yield break;
        }

        await foreach (var text in MultilineJson.JoinAsync(Stdio.OpenInput(), cancellation))
        {
            yield return text;
        }
    }

    /// <summary>JSON as it stands there; other text as a JSON string. A shell can leave a byte order mark before it.</summary>
    private NewEvent EventOf(string text)
    {
        text = text.TrimStart('\uFEFF');
        _count++;
        if (parsed.GetValue(Envelope))
        {
            return EventEnvelopes.Read(text, _count, WithOptions("null"));
        }

        var isJson = JsonText.OneLine(Encoding.UTF8.GetBytes(text)) is not null;
        if (_stray.Add(_count, text, isJson) is { } warning)
        {
            Stdio.Error.WriteLine(warning);
        }

        return WithOptions(isJson ? text : JsonText.Of(text));
    }

    private NewEvent WithOptions(string json) => new(parsed.GetValue(Type) ?? "", parsed.GetValue(Key) ?? "", json)
    {
        MessageId = parsed.GetValue(Id) is not { Length: > 0 } id ? null : _count == 1 ? id : $"{id}#{_count}",
        Headers = _headers.Count > 0 ? _headers : null,
        ExpiresAfter = parsed.Milliseconds(Expiry) is { } ms ? TimeSpan.FromMilliseconds(ms) : null,
    };

    private EventBatch BatchOf(IReadOnlyList<NewEvent> events) => new(parsed.GetValue(Topic)!, events, _expected)
    {
        ExpectedVersions = _version is { } version ? new Dictionary<string, long> { [parsed.GetValue(Key)!] = version } : null,
        Delay = parsed.Milliseconds(Delay) is { } ms ? TimeSpan.FromMilliseconds(ms) : null,
        DeliverAt = parsed.GetValue(At) is not { } at ? null : Core.TimeText.ParseArgument(at)
            ?? throw new FormatException($"{At.Name}: give a time like 2030-01-31T12:00:00Z, not '{PlainText.OneLine(at)}'"),
    };

    private async Task PublishAsync(IReadOnlyList<NewEvent> events)
    {
        var haveIds = events.All(each => each.MessageId is not null);
        try
        {
            Print(await PostAsync(PublishBodies.Shallow(EventWire.RequestOf(BatchOf(events))), haveIds), events.Count);
            _expected += events.Count;
            _version += events.Count(each => each.Key == parsed.GetValue(Key));
        }
        catch (Exception e) when (events.Count > 1 && MayPassOneByOne(e, haveIds))
        {
            // None of them is published. Those before the one that is refused have to be.
            foreach (var each in events)
            {
                await PublishAsync([each]);
            }
        }
    }

    /// <summary>A repeated command may have a batch of known and new IDs, which together do not fit the expected offset.</summary>
    private bool MayPassOneByOne(Exception refusal, bool haveIds) => refusal switch
    {
        ActorClusterException { Code: ErrorCodes.Invalid or ErrorCodes.TooLarge } => true,
        ActorClusterException { Code: ErrorCodes.Conflict } => (_expected ?? _version) is not null && haveIds,
        _ => false,
    };

    /// <summary>Events with IDs are stored once however often they are sent, so those can go to another node after any failure.</summary>
    private async Task<JsonElement> PostAsync(ReadOnlyMemory<byte> body, bool haveIds)
    {
        var calls = haveIds ? client.WithRetries() with { IsFatalAtStart = failure => failure.IsUnreachable } : client;
        var request = new ApiRequest(HttpMethod.Post, _path, body);
        try
        {
            return await calls.SendAsync(request, haveIds ? Repetition.Idempotent : Repetition.OnlyIfNotDone, cancellation);
        }
        catch (OutcomeUnknownException e)
        {
            var advice = !haveIds ? "with --id they are repeated safely"
                : parsed.GetValue(Id) is null ? "publish them again with their IDs"
                : "repeat the command with the same --id";
            throw new OutcomeUnknownException(
                $"{e.Message.TrimEnd('.')}. Events without a printed offset may or may not be published; {advice}");
        }
    }

    private async Task PutAndPublishAsync((string Key, string Value) put)
    {
        List<NewEvent> events = [];
        await foreach (var text in TextsAsync())
        {
            events.Add(EventOf(text));
        }

        var version = parsed.GetValue(IfVersion);
        var command = PublishBodies.Transaction(put.Key, put.Value, version, [BatchOf(events)]);
        var answer = await new TopicsClient(client).ExecuteAsync(command, cancellation);
        if (!PublishBodies.HasSucceeded(answer))
        {
            throw new ActorClusterException(ErrorCodes.Conflict, $"key '{put.Key}' is not at version {version}: nothing was done");
        }

        var published = answer.GetProperty("results")[1].GetProperty("published");
        Print(published, events.Count);
        if (published.TryGetProperty("duplicates", out var duplicates))
        {
            await Stdio.Error.WriteLineAsync($"warning: the key is written, but {duplicates} of the events had a known ID; "
                + "--if-version keeps a repetition from writing");
        }
    }

    /// <summary>A delayed event has no offset yet, and prints 0.</summary>
    private void Print(JsonElement published, int count)
    {
        var offsets = published.TryGetProperty("offsets", out var listed) ? listed.EnumerateArray().Select(Number)
            : Number(published.GetProperty("lastOffset")) == 0 ? Enumerable.Repeat(0L, count)
            : Enumerable.Sequence(Number(published.GetProperty("firstOffset")), Number(published.GetProperty("lastOffset")), 1);
        var isJson = parsed.GetValue(Output) == "json";
        foreach (var offset in offsets)
        {
            Stdio.Out.WriteLine(isJson ? $"{{\"firstOffset\":{offset},\"lastOffset\":{offset}}}" : $"{offset}");
        }

        // The answer to a command has its numbers as strings.
        static long Number(JsonElement json) => long.Parse(json.ToString(), CultureInfo.InvariantCulture);
    }
}

using System.Text;
using System.Text.Json;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Http;
using ActorCluster.Workflows.Protocol;
using Google.Protobuf;

namespace ActorCluster.Commits;

/// <summary>
/// A workflow's commit is the message of commits.proto in a base64 string, or the JSON of <c>POST /v1/commit</c>. The .NET worker can also
/// send a <see cref="DecidedCommitBody"/>.
/// </summary>
internal static class WorkflowCommits
{
    private static readonly string[] Fields = ["conditions", "streamConditions", "put", "delete", "publish"];

    /// <inheritdoc cref="CommitReader"/>
    public static TurnCommit Read(string json, ulong logId = 0)
    {
        try
        {
            // The .NET SDK puts an activity's input into an array.
            var body = JsonElement.Parse(json);
            body = body.ValueKind == JsonValueKind.Array && body.GetArrayLength() == 1 ? body[0] : body;
            if (body.ValueKind == JsonValueKind.String && body.TryGetBytesFromBase64(out var message))
            {
                return ReadMessage(message, logId);
            }

            if (body.ValueKind == JsonValueKind.Object && JsonBodies.Optional(body, "refusal") is not null)
            {
                // The .NET worker has found that an aggregate rejects the commit's events.
                throw new FormatException(JsonBodies.Text(body, "refusal"));
            }

            if (body.ValueKind == JsonValueKind.Object && JsonBodies.Optional(body, "decided") is { } decided)
            {
                return ReadDecided(TypedBodies.Read<DecidedCommitBody>(decided), logId);
            }

            var given = body.ValueKind == JsonValueKind.Object ? body.EnumerateObject().Where(IsGiven).Select(JsonBodies.NameOf) : [];
            if (given.Except(Fields).FirstOrDefault() is { } other)
            {
                throw new FormatException($"a workflow's commit has \"{PlainText.OneLine(other)}\"; there are {string.Join(", ", Fields)}");
            }

            return PartsOf(CommitJson.Read(body, idempotencyKey: ""), json);
        }
        catch (Exception wrong) when (wrong is BadRequestException or JsonException or InvalidProtocolBufferException or ArgumentException)
        {
            throw new FormatException(wrong is JsonException ? $"the commit is not JSON: {wrong.Message}" : wrong.Message, wrong);
        }
    }

    private static TurnCommit ReadDecided(DecidedCommitBody decided, ulong logId)
    {
        var commit = decided.Commit is { Length: > 0 } message
            ? ReadMessage(Convert.FromBase64String(message), logId)
            : new(Keys: new(), Streams: [], Batches: [], Json: "[{}]");
        return commit with { Result = decided.Result ?? "", Refusal = decided.Refusal };
    }

    private static TurnCommit ReadMessage(byte[] message, ulong logId)
    {
        var request = CommitMessage.Parse(message);
        var commit = CommitMessage.Read(request, logId);
        var json = $"[{Encoding.UTF8.GetString(CommitBodies.Of(request).Span)}]";

        // Reading the JSON refuses any other part, and names it.
        return commit is { Starts: [], WorkflowStarts: [], Raises: [], WorkflowCancels: [], Cancellations: [], Forgets: [], Delivery: null }
            ? PartsOf(commit, json)
            : Read(json);
    }

    private static TurnCommit PartsOf(ParsedCommit commit, string json) =>
        new(new() { Compare = { commit.Conditions }, Success = { commit.Writes } }, commit.StreamConditions, commit.Batches, json);

    private static bool IsGiven(JsonProperty field) =>
        field.Value.ValueKind != JsonValueKind.Null && !(field.Value.ValueKind == JsonValueKind.Array && field.Value.GetArrayLength() == 0);
}

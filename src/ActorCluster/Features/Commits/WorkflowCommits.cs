using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using ActorCluster.Workflows.Protocol;

namespace ActorCluster.Commits;

/// <summary>A workflow's commit has the JSON of <c>POST /v1/commit</c>.</summary>
internal static class WorkflowCommits
{
    private static readonly string[] Fields = ["conditions", "streamConditions", "put", "delete", "publish"];

    /// <inheritdoc cref="CommitReader"/>
    public static (TxnRequest Keys, IReadOnlyList<RequireStreamVersion> Streams, IReadOnlyList<Publish> Batches) Read(string json)
    {
        try
        {
            // The .NET SDK puts an activity's input into an array.
            var body = JsonElement.Parse(json);
            body = body.ValueKind == JsonValueKind.Array && body.GetArrayLength() == 1 ? body[0] : body;
            if (body.ValueKind == JsonValueKind.Object && JsonBodies.Optional(body, "refusal") is not null)
            {
                // The .NET worker has found that an aggregate rejects the commit's events.
                throw new FormatException(JsonBodies.Text(body, "refusal"));
            }

            var given = body.ValueKind == JsonValueKind.Object ? body.EnumerateObject().Where(IsGiven).Select(JsonBodies.NameOf) : [];
            if (given.Except(Fields).FirstOrDefault() is { } other)
            {
                throw new FormatException($"a workflow's commit has \"{PlainText.OneLine(other)}\"; there are {string.Join(", ", Fields)}");
            }

            var commit = CommitRequest.Read(body, idempotencyKey: "");
            return (new() { Compare = { commit.Conditions }, Success = { commit.Writes } }, commit.StreamConditions, commit.Batches);
        }
        catch (Exception wrong) when (wrong is BadRequestException or JsonException)
        {
            throw new FormatException(wrong is JsonException ? $"the commit is not JSON: {wrong.Message}" : wrong.Message, wrong);
        }
    }

    private static bool IsGiven(JsonProperty field) =>
        field.Value.ValueKind != JsonValueKind.Null && !(field.Value.ValueKind == JsonValueKind.Array && field.Value.GetArrayLength() == 0);
}

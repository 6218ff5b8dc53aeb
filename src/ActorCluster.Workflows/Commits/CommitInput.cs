using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Values;
using Google.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// The input of the reserved activity that commits. <see cref="ClusterDataConverter"/> writes it with the application's options; the SDK's
/// own converter finds the attribute, and writes it with the defaults.
/// </summary>
[JsonConverter(typeof(Converter))]
internal sealed class CommitInput(AtomicCommit commit)
{
    public AtomicCommit Commit => commit;

    /// <summary>The message of commits.proto, in base64.</summary>
    public static string MessageOf(AtomicCommit commit, ValueSerializer values)
    {
        var request = commit.ToRequest(values);
        if (!commit.HasOwnMessageIds)
        {
            // A cluster that takes this form derives the IDs that appends would otherwise pick at random.
            foreach (var each in request.Publish.SelectMany(batch => batch.Events))
            {
                each.MessageId = "";
            }
        }

        return request.ToByteString().ToBase64();
    }

    /// <summary>The protobuf message in a base64 string, or else the body of <c>POST /v1/commit</c>.</summary>
    public string ToJson(ValueSerializer values, bool isTyped)
    {
        commit.RequireOwnedByCaller();
        return isTyped ? $"\"{MessageOf(commit, values)}\"" : Encoding.UTF8.GetString(CommitBodies.Of(commit.ToRequest(values)).Span);
    }

    private sealed class Converter : JsonConverter<CommitInput>
    {
        public override CommitInput Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("only the cluster reads a workflow's commit");

        public override void Write(Utf8JsonWriter writer, CommitInput value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.ToJson(ValueSerializer.Default, isTyped: false), skipInputValidation: true);
    }
}

using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Workflows.Values;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// The input of the reserved activity that commits. The converter that gets it makes its message, so a value that cannot be written throws
/// in the orchestrator. <see cref="ClusterDataConverter"/> uses the application's options, and leaves the sending to the worker. The SDK's
/// own converter finds the attribute, and writes JSON with the default options.
/// </summary>
[JsonConverter(typeof(Converter))]
internal sealed class CommitInput(AtomicCommit commit)
{
    private CommitRequest? _message;

    public CommitDraft Draft => commit.Draft;

    public CommitRequest MessageWith(ValueSerializer values)
    {
        commit.RequireOwnedByCaller();
        return _message ??= CommitSteps.MessageOf(commit.Draft, values);
    }

    private sealed class Converter : JsonConverter<CommitInput>
    {
        public override CommitInput Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("only the cluster reads a workflow's commit");

        public override void Write(Utf8JsonWriter writer, CommitInput value, JsonSerializerOptions options) =>
            writer.WriteRawValue(CommitJson.Of(value.MessageWith(ValueSerializer.Default)).Span, skipInputValidation: true);
    }
}

using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Values;

namespace ActorCluster.Workflows.Commits;

/// <summary>The input of a step that decides. The worker runs the function, and sends its outcome in place of this input.</summary>
/// <param name="Decide">Fills the commit, and returns the step's result.</param>
/// <param name="Losses">How many races the step has lost in a row, and the last one's condition.</param>
[JsonConverter(typeof(Converter))]
internal sealed record DecisionInput(Func<AtomicCommit, Task<object?>> Decide, (int Count, FailedCondition? Condition) Losses)
{
    /// <summary>If it reaches the cluster, the step fails with this message.</summary>
    public const string Placeholder = """{"refusal":"this step needs a worker of AddWorkflows"}""";

    private sealed class Converter : JsonConverter<DecisionInput>
    {
        public override DecisionInput Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("a decision cannot be read from a history");

        public override void Write(Utf8JsonWriter writer, DecisionInput value, JsonSerializerOptions options) =>
            writer.WriteRawValue(Placeholder, skipInputValidation: true);
    }
}

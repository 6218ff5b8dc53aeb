using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas.Starting;

/// <summary>
/// Makes and reads <see cref="SagaState.Baseline"/>, a JSON object. A definition in JSON is stored with its saga; of one in C#, the
/// baseline has the parts that must be the same at every node and at any later time.
/// </summary>
internal static class SagaBaseline
{
    private const string Topic = "topic";

    /// <summary>A parent gets one in any case, because a child with <c>runAs</c> needs the record of the parent's starter.</summary>
    public static bool IsNeededBy(SagaDefinition definition) =>
        definition is { Baseline: not null } or { Json.IsEmpty: true, Topic: not null } or { RunAs: not null } or { HasLoops: true }
        || definition.Steps.Any(step => step.Child is { });

    /// <exception cref="SagaStepFailedException">The typed state cannot be made of the input.</exception>
    public static ReadOnlyMemory<byte> Of(SagaDefinition definition, SagaStepContext start, SagaRights rights)
    {
        var baseline = definition.Baseline is { } ofState ? start.Evaluate(context => ofState(context.Input)) : [];
        if (definition is { Json.IsEmpty: true, Topic: { } topic })
        {
            baseline[Topic] = topic;
        }

        rights.AddTo(baseline);
        return Encoding.UTF8.GetBytes(JsonText.Of(baseline));
    }

    /// <summary>One member of a baseline; null if it has none of that name.</summary>
    public static JsonNode? Find(ReadOnlyMemory<byte> baseline, string name) =>
        baseline.IsEmpty ? null : JsonNode.Parse(baseline.Span, null, new() { MaxDepth = JsonText.MaxDepth + 2 })![name];

    /// <summary>The topic for the event of a saga's end, also at a node that lacks the definition.</summary>
    public static string? TopicOf(SagaState saga, SagaRegistry registry) =>
        registry.For(saga).Definition is { } definition ? definition.Topic : (string?)Find(saga.Baseline, Topic);
}

using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Calls;

namespace ActorCluster.Sagas.Running;

/// <summary>Finds the outputs that were cut or dropped by the notes in a history. Stored notes begin so, and must not change.</summary>
internal static class LostOutputs
{
    public const string Cut = "the answer ";
    public const string Dropped = "the output is not kept: ";

    private const string InChild = "these outputs of the child are not whole: ";

    /// <summary>The note of the step that takes the outputs of a child; empty if all are whole.</summary>
    public static string NoteOn(SagaState child) =>
        string.Join(", ", PathsIn(child)) is { Length: > 0 } paths ? InChild + paths : "";

    /// <summary>An answer that was cut may have asked for a step, such as an approval. So no condition may decide by its rest.</summary>
    /// <exception cref="SagaStepFailedException">The template reads such an output.</exception>
    public static void RequireNoneIn(JsonNode? template, SagaStepContext context, string reader)
    {
        foreach (var path in context.Saga is { } saga ? PathsIn(saga) : [])
        {
            var lost = $"{{outputs.{path}}}";
            if (SagaCallCheck.OutputsIn(template).FirstOrDefault(each => IsWithin(each, lost) || IsWithin(lost, each)) is { } placeholder)
            {
                throw new SagaStepFailedException($"{reader} needs {placeholder}, but that output was not kept whole");
            }
        }
    }

    /// <summary>Keeps an untyped step in C# from taking a dropped output for an empty one.</summary>
    public static SagaStepContext Guard(SagaStepContext context) =>
        context is { Definition: { Json.IsEmpty: true, State: null }, Saga: { } saga } && PathsIn(saga).ToArray() is [_, ..] lost
            ? context with { Outputs = new GuardedOutputs(context.Outputs, lost) }
            : context;

    private static bool IsWithin(string part, string whole) =>
        part.StartsWith(whole[..^1], StringComparison.Ordinal) && part[(whole.Length - 1)..] is ['.' or '[' or '}', ..];

    private static IEnumerable<string> PathsIn(SagaState saga) => saga.History
        .Where(entry => entry is { Compensating: false, Outcome: "succeeded" })
        .SelectMany(entry => PathsIn(entry.Error, saga.Steps[entry.Step]));

    private static IEnumerable<string> PathsIn(string note, string step) =>
        note.StartsWith(InChild, StringComparison.Ordinal) ? note[InChild.Length..].Split(", ").Select(path => $"{step}.{path}")
        : note.StartsWith(Cut, StringComparison.Ordinal) || note.StartsWith(Dropped, StringComparison.Ordinal) ? [step]
        : [];
}

using System.Text.Json;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas;

/// <summary>Whether the type of a definition's state still fits what a saga has stored, perhaps under an earlier deployment.</summary>
/// <param name="Problem">Why the state cannot be read; null if it can.</param>
/// <param name="Warning">Names a stored property that the type no longer has. It may have been removed on purpose.</param>
internal readonly record struct StoredState(string? Problem, string? Warning)
{
    /// <summary>Begins the note on a step whose own type cannot read its changes. Stored histories hold this text.</summary>
    public const string Unreadable = "the state cannot be read back from JSON";

    public static readonly TimeSpan WarnFor = TimeSpan.FromMinutes(10);

    public static StoredState Of(SagaState saga, SagaDefinition definition)
    {
        if (definition.LostProperty is not { } find
            || saga.History.Any(entry => entry.Error.StartsWith(Unreadable, StringComparison.Ordinal)))
        {
            return default;
        }

        try
        {
            var lost = (SagaAttempt.ContextOf(saga, compensating: true) with { Saga = saga }).Evaluate(find);
            return new(null, lost is null ? null : $"the state of {Named()} no longer has '{lost}', which running sagas have stored. "
                + "If it was renamed, their steps get wrong values: give the new type a new version");
        }
        catch (SagaStepFailedException failure)
        {
            // Any other exception comes from a function of the application, and fails the step that needs the state.
            return failure.InnerException is JsonException
                ? new($"the type of the state of {Named()} cannot read what the saga has stored: {failure.Message}", null)
                : default;
        }

        string Named() => $"saga definition '{definition.Name}', version {definition.Version},";
    }
}

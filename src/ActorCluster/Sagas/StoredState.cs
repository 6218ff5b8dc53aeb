using System.Text.Json;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas;

/// <summary>Whether the type of a definition's state still fits what a saga has stored, perhaps under an earlier deployment.</summary>
/// <param name="Problem">Why the state cannot be read; null if it can.</param>
/// <param name="LostProperty">The path of a stored property that the type no longer has. It may have been removed on purpose.</param>
internal readonly record struct StoredState(string? Problem, string? LostProperty)
{
    /// <summary>Begins the note on a step whose own type cannot read its changes. Stored histories hold this text.</summary>
    public const string Unreadable = "the state cannot be read back from JSON";

    private static readonly TimeSpan WarnFor = TimeSpan.FromMinutes(10);

    public static StoredState Of(SagaState saga, SagaDefinition definition)
    {
        if (definition.LostProperty is not { } find
            || saga.History.Any(entry => entry.Error.StartsWith(Unreadable, StringComparison.Ordinal)))
        {
            return default;
        }

        try
        {
            var context = SagaAttempt.ContextOf(saga, compensating: true) with { Saga = saga };
            return new(null, context.Evaluate(find));
        }
        catch (SagaStepFailedException failure)
        {
            // Any other exception comes from a function of the application, and fails the step that needs the state.
            return failure.InnerException is JsonException or NotSupportedException
                ? new($"the type of the state of {Named(definition)} cannot read what the saga has stored: {failure.Message}", null)
                : default;
        }
    }

    /// <summary>The path is a detail, because it is a key if the property was a dictionary.</summary>
    public void Warn(SagaWarnings? warnings, SagaDefinition definition)
    {
        if (LostProperty is not null)
        {
            warnings?.Show(
                $"the state of {Named(definition)} lacks a property that running sagas have stored. "
                    + "If it was renamed, their steps get wrong values: give the new type a new version",
                WarnFor,
                $". The type no longer has '{PlainText.OneLine(SagaText.Short(LostProperty, SagaAttempt.MaxErrorText))}'");
        }
    }

    private static string Named(SagaDefinition definition) => $"saga definition '{definition.Name}', version {definition.Version},";
}

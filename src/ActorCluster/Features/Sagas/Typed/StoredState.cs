using System.Text.Json;
using ActorCluster.Core.Sagas;
using ActorCluster.Legacy.Sagas;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas.Typed;

/// <summary>Whether the type of a definition's state still fits what a saga has stored, perhaps under an earlier deployment.</summary>
/// <param name="Problem">Why the saga must pause: its state cannot be read, or would be wrong. Null if it can go on.</param>
/// <param name="LostProperty">The path of a stored property that the type no longer has. It may have been removed on purpose.</param>
internal readonly record struct StoredState(string? Problem, string? LostProperty)
{
    private static readonly TimeSpan WarnFor = TimeSpan.FromMinutes(10);

    public static StoredState Of(SagaState saga, SagaDefinition definition)
    {
        if (definition.CheckStored is not { } check || UnreadableStates.WasStoredBy(saga))
        {
            return default;
        }

        try
        {
            var context = SagaAttempt.ContextOf(saga, compensating: true) with { Saga = saga };
            var found = context.Evaluate(check);
            return found.Problem is not { } change ? found : found with
            {
                Problem = $"a type of {Named(definition)} has changed since the saga started: {change}. The saga is paused until you "
                    + "restore the old names and numbers, or keep a member that you drop on purpose with [JsonIgnore]",
            };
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
                    + "They go on without its value",
                WarnFor,
                $". The type no longer has '{PlainText.OneLine(SagaText.Short(LostProperty, SagaAttempt.MaxErrorText))}'");
        }
    }

    private static string Named(SagaDefinition definition) => $"saga definition '{definition.Name}', version {definition.Version},";
}

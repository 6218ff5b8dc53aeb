using ActorCluster.Core.Sagas;

namespace ActorCluster.Legacy.Sagas;

/// <summary>Earlier releases stored a step's changes even if the state's own type could not read them, and left a note.</summary>
internal static class UnreadableStates
{
    private const string Note = "the state cannot be read back from JSON";

    /// <summary>Whether the saga has such a step. A failure to read its state then proves no change of the type.</summary>
    public static bool WasStoredBy(SagaState saga) => saga.History.Any(entry => entry.Error.StartsWith(Note, StringComparison.Ordinal));
}

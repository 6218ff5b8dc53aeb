using System.Diagnostics;

namespace ActorCluster.Sagas;

/// <summary>What an attempt at a step says beside its output, while it is under way. Safe for use by two threads.</summary>
/// <param name="timeLimit">Cancelled when the attempt has taken too long.</param>
/// <param name="span">The attempt's span; null where there is none.</param>
internal sealed class SagaStepReport(CancellationToken timeLimit, Activity? span)
{
    private volatile bool _isDone;
    private volatile string _note = "";

    /// <summary>Cancelled when the attempt has taken too long.</summary>
    public CancellationToken TimeLimit { get; } = timeLimit;

    /// <summary>The attempt's span; null where there is none.</summary>
    public Activity? Span { get; } = span;

    /// <summary>The step is done, even if its output never arrives.</summary>
    public bool IsDone => _isDone;

    /// <summary>What could not be kept of the output; empty where all of it was.</summary>
    public string Note => _note;

    public void Done() => _isDone = true;

    public void Add(string note) => _note = _note.Length == 0 ? note : $"{_note}; {note}";
}

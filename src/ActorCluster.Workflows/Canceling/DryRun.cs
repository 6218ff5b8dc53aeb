using System.Text.Json;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// A replay without effects, in which each step after the cancellation succeeds at once with a default result. When a step begins, nothing
/// shows whether it is cleanup. Only the rethrow after it does:
/// <code>
/// try { Mail } finally { Release }   →   throw, Release, throw
/// try { Mail } catch { } Charge      →   throw, Charge
/// </code>
/// </summary>
internal sealed class DryRun
{
    private const int MaxSteps = 10_000;

    private static readonly object EmptyCommit = JsonElement.Parse("""{"revision": 0, "isRepeat": false, "batches": [], "sagaIds": []}""");

    private readonly HashSet<string> _namesBeforeCancel = [];
    private readonly List<(Unwinding After, bool IsInScope, string Name)> _steps = [];
    private int _results;

    public bool HasReachedCancel { get; set; }

    private bool IsEndless => _results > MaxSteps;

    /// <param name="name">The name of an activity or a child; empty for other steps.</param>
    /// <param name="after">Null if the step is allowed wherever it stands.</param>
    /// <param name="isInScope">Whether it is among the steps of a compensation scope.</param>
    public void Note(string name, Unwinding? after, bool isInScope)
    {
        if (!HasReachedCancel)
        {
            _namesBeforeCancel.Add(name);
        }
        else if (after is not null)
        {
            _steps.Add((after, isInScope, name));
        }
    }

    public Task<T> NextResult<T>()
    {
        _results++;
        var result = typeof(T) == typeof(JsonElement) ? (T)EmptyCommit : default!;
        return IsEndless ? new TaskCompletionSource<T>().Task : Task.FromResult(result);
    }

    /// <summary>
    /// Outside a scope, this finds only a loop that would repeat its work for ever. Other steps may be the only cleanup there:
    /// <c>try { Mail } catch { } finally { Release }</c> has no rethrow either.
    /// </summary>
    public List<(ThrowPoint Point, bool IsInScope)> Swallowed() =>
    [
        .. _steps.Where(step => !step.After.IsRethrown)
            .GroupBy(step => (step.After.Point, step.IsInScope), step => step.Name)
            .Where(names => names.Key.IsInScope || (IsEndless && names.All(IsEarlierWork)))
            .Select(names => names.Key),
    ];

    private bool IsEarlierWork(string name) => name == "" || _namesBeforeCancel.Contains(name);
}

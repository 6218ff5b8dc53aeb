using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// A replay without effects, in which each step after the cancellation succeeds at once with an empty result. When a step begins, nothing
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

    private readonly List<(Unwinding After, bool IsInScope)> _steps = [];
    private int _results;

    public bool HasReachedCancel { get; set; }

    /// <param name="after">The throw that the step follows.</param>
    /// <param name="isInScope">Whether it is among the steps of a compensation scope.</param>
    public void NoteStep(Unwinding after, bool isInScope)
    {
        if (HasReachedCancel)
        {
            _steps.Add((after, isInScope));
        }
    }

    public Task<T> NextResult<T>()
    {
        _results++;
        return _results > MaxSteps ? new TaskCompletionSource<T>().Task : Task.FromResult((T)EmptyValueOf(typeof(T))!);
    }

    /// <summary>The throws that a step has followed, but no rethrow.</summary>
    public List<(ThrowPoint Point, bool IsInScope)> Swallowed() =>
        [.. _steps.Where(step => !step.After.IsRethrown).Select(step => (step.After.Point, step.IsInScope)).Distinct()];

    /// <summary>Cleanup may read a step's result, and a null would end it before its rethrow.</summary>
    private static object? EmptyValueOf(Type type) => type switch
    {
        _ when type == typeof(JsonElement) => EmptyCommit,
        _ when type == typeof(string) => "",
        { IsArray: true } => Array.CreateInstanceFromArrayType(type, 0),
        { GenericTypeArguments: [var item] } when type.IsAssignableFrom(item.MakeArrayType()) => Array.CreateInstance(item, 0),
        { IsAbstract: true } => null,
        _ when type.GetConstructor(Type.EmptyTypes) is not null => Activator.CreateInstance(type),
        _ => RuntimeHelpers.GetUninitializedObject(type),
    };
}

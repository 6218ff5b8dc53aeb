using ActorCluster.Client.Values;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>The compensations of the steps in <see cref="WorkflowExtensions.WithCompensationAsync{T}"/>.</summary>
public sealed class CompensationScope
{
    private const int MaxReasonLength = 500;

    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));

    private readonly Stack<(string Name, Func<Task> Undo)> _compensations = [];
    private readonly TaskOrchestrationContext _context;
    private readonly int _maxAttempts;
    private readonly Task _canceled;

    /// <summary>The scope among whose steps this one is.</summary>
    private readonly CompensationScope? _outer;
    private readonly HashSet<Task> _innerEnds = [];
    private readonly TaskCompletionSource _ended = new();
    private bool _isInterrupted;
    private bool _isCompensating;

    internal CompensationScope(TaskOrchestrationContext context, int maxAttempts, string? path = null)
    {
        var state = OrchestratorState.Of(context);
        var part = ScopePart.Current;
        _context = context;
        _maxAttempts = maxAttempts;
        _canceled = state.Canceled;
        _outer = part is { IsCompensation: false } ? part.Scope : null;
        IsWithinCompensation = part is { IsUndoing: true };
        CleansUp = _canceled.IsCompleted || IsWithinCompensation || _outer is { CleansUp: true };
        Path = path ?? (_outer is null ? $"{state.NextScope()}" : $"{_outer.Path}/{state.NextScope()}");
    }

    /// <summary>The same in each replay. It begins with the path of the outer scope.</summary>
    internal string Path { get; }

    internal bool IsWithinCompensation { get; }

    /// <summary>A scope that cleans up, within a compensation or after the cancellation, runs to its end.</summary>
    internal bool CleansUp { get; }

    internal bool IsCanceled => _isInterrupted || _outer is { IsCanceled: true };

    /// <summary>Whether a further step would never be undone.</summary>
    internal bool HasGivenUpSteps => _isInterrupted || _isCompensating || _outer is { HasGivenUpSteps: true };

    /// <summary>
    /// Registers a compensation. Add it before an activity, because an activity that fails may have done part of its work. Add it after a
    /// commit, which either happens or throws.
    /// </summary>
    /// <param name="name">What an operator sees if the compensation is stuck, such as "refund order 17".</param>
    /// <param name="undo">Orchestrator code that undoes the step. It runs again from its start if it throws.</param>
    /// <exception cref="InvalidOperationException">The scope has ended, so the compensation could never run.</exception>
    /// <exception cref="WorkflowCanceledException">The instance is canceled. The compensation is registered all the same.</exception>
    public void Add(string name, Func<Task> undo)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(undo);
        if (_ended.Task.IsCompleted)
        {
            throw new InvalidOperationException($"the compensation '{name}' was added after its scope had ended; await every step in it");
        }

        _compensations.Push((name, undo));
        ThrowIfStepsGoOn();
    }

    internal async Task<T> RunAsync<T>(Func<CompensationScope, Task<T>> steps)
    {
        _outer?._innerEnds.Add(_ended.Task);
        try
        {
            ScopePart.Current = new(this, IsCompensation: false);
            var running = steps(this);

            // In a canceled run, the steps end by an exception. Otherwise they are left waiting.
            if (!CleansUp && await Task.WhenAny(running, CanceledRun.Current?.Stalled ?? _canceled) != running)
            {
                _isInterrupted = true;
                await Task.WhenAll([.. _innerEnds]);
                throw OrchestratorState.CanceledException();
            }

            var result = await running;
            ThrowIfStepsGoOn();
            return result;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            ScopePart.Current = new(this, IsCompensation: true);
            _isCompensating = _compensations.Count > 0;
            await OutlastCancellationAsync(CompensateAsync());
            if (!CleansUp && CanceledRun.Current is { HasNotice: true })
            {
                throw OrchestratorState.CanceledException(); // The caller may tolerate an earlier failure, and would go on.
            }

            throw;
        }
        finally
        {
            _outer?._innerEnds.Remove(_ended.Task);
            _ended.SetResult();
        }
    }

    /// <summary>Stops steps that have swallowed the cancellation.</summary>
    private void ThrowIfStepsGoOn()
    {
        if (!CleansUp && !_isCompensating && CanceledRun.Current is { HasNotice: true })
        {
            throw new WorkflowCanceledException();
        }
    }

    private async Task OutlastCancellationAsync(Task compensating)
    {
        if (await Task.WhenAny(_canceled, compensating) == compensating)
        {
            await compensating;
            return;
        }

        await OrchestratorState.KeepRunningAsync(_context, compensating, Path);
    }

    private async Task CompensateAsync()
    {
        while (_compensations.TryPop(out var compensation))
        {
            while (await AttemptAsync(compensation.Undo) is { } failure)
            {
                var reason = $"the compensation '{compensation.Name}' failed {_maxAttempts} times: {failure.Message}";
                if (!await OrchestratorState.AskToRetryAsync(_context, Shorten(reason)))
                {
                    break;
                }
            }
        }
    }

    private static string Shorten(string text) => text.Length <= MaxReasonLength
        ? text
        : text[..(char.IsHighSurrogate(text[MaxReasonLength - 1]) ? MaxReasonLength - 1 : MaxReasonLength)] + "…";

    /// <returns>The last failure; null if an attempt succeeded.</returns>
    private async Task<Exception?> AttemptAsync(Func<Task> undo)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await undo();
                return null;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                if (attempt == _maxAttempts)
                {
                    return failure;
                }
            }

            await _context.CreateTimer(Pauses.After(attempt), CancellationToken.None);
        }
    }
}

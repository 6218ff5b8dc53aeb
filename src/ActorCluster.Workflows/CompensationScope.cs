using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>The compensations of the steps in <see cref="WorkflowExtensions.WithCompensationAsync{T}"/>.</summary>
public sealed class CompensationScope
{
    /// <summary>The cluster parks this activity, and completes it with the operator's decision.</summary>
    private const string StuckActivity = "actorcluster.stuck";
    private const string Skip = "skip";
    private const int MaxReasonLength = 500;

    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(1);

    private readonly Stack<(string Name, Func<Task> Undo)> _compensations = [];
    private readonly TaskOrchestrationContext _context;
    private readonly int _maxAttempts;
    private bool _hasEnded;

    internal CompensationScope(TaskOrchestrationContext context, int maxAttempts) => (_context, _maxAttempts) = (context, maxAttempts);

    /// <summary>
    /// Registers a compensation. Add it before an activity, because an activity that fails may have done part of its work. Add it after a
    /// commit, which either happens or throws.
    /// </summary>
    /// <param name="name">What an operator sees if the compensation is stuck, such as "refund order 17".</param>
    /// <param name="undo">Orchestrator code that undoes the step. It runs again from its start if it throws.</param>
    /// <exception cref="InvalidOperationException">The scope has ended, so the compensation could never run.</exception>
    public void Add(string name, Func<Task> undo)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(undo);
        if (_hasEnded)
        {
            throw new InvalidOperationException($"the compensation '{name}' was added after its scope had ended; await every step in it");
        }

        _compensations.Push((name, undo));
    }

    internal async Task CompensateAsync()
    {
        while (_compensations.TryPop(out var compensation))
        {
            while (await AttemptAsync(compensation.Undo) is { } failure)
            {
                var reason = $"the compensation '{compensation.Name}' failed {_maxAttempts} times: {failure.Message}";

                // A dictionary's keys are not renamed by the application's naming policy.
                var input = new Dictionary<string, string> { ["reason"] = Shorten(reason) };
                if (await _context.CallActivityAsync<string>(StuckActivity, input) == Skip)
                {
                    break;
                }
            }
        }
    }

    internal void End() => _hasEnded = true;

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

            var pauseSeconds = Math.Min(Math.Pow(2, attempt - 1), LongestPause.TotalSeconds);
            await _context.CreateTimer(TimeSpan.FromSeconds(pauseSeconds), CancellationToken.None);
        }
    }
}

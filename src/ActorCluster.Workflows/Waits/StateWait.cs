using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// A step that waits for a state. It calls an activity that the cluster keeps open, and <see cref="TurnWaits"/> finds it when a look is
/// due. This is orchestrator code.
/// </summary>
/// <param name="condition">The stream, and what the wait asks of it.</param>
/// <param name="select">Picks the step's value from the state that has met the condition.</param>
/// <param name="deadline">See <see cref="Deadlines"/>.</param>
internal sealed class StateWait(StateCondition condition, Func<object?, DeclaredValue> select, DateTime deadline)
{
    /// <summary>The step's result if its code has closed it, or has ended without it.</summary>
    public const string Withdrawn = "\"withdrawn\"";

    private const string ActivityPrefix = "actorcluster.wait:";
    private const string StreamTag = "actorcluster.stream";
    private const string DeadlineTag = "actorcluster.deadline-ms";
    private const string TimedOut = "\"timed-out\"";
    private const string MetPrefix = "{\"met\":";

    /// <summary>Replays compare the name. A key may be too long for it, so the name has the key's hash.</summary>
    public string Name { get; } =
        $"{ActivityPrefix}{condition.Topic}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(condition.Key)), 0, 4)}";

    public StateCondition Condition => condition;

    public Func<object?, DeclaredValue> Select => select;

    public DateTime Deadline => deadline;

    /// <summary>Whether the code no longer wants the result. The task of <see cref="RunAsync{TResult}"/> then never ends.</summary>
    public bool IsClosed { get; set; }

    /// <summary>The step's result if the condition is met.</summary>
    /// <param name="value">The selected value, as the worker's converter has written it.</param>
    public static string ResultOf(string? value) => $"{MetPrefix}{value ?? "null"}}}";

    public static Func<object?, DeclaredValue> Selecting<T, TResult>(Func<T?, TResult> select)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(select);
        return state => DeclaredValue.Of(select((T?)state));
    }

    /// <summary>Lets a token close the wait. The code goes on at once, and no replay throws unless the code awaits the task.</summary>
    /// <param name="run">Calls <see cref="RunAsync{TResult}"/>.</param>
    /// <param name="cancellation">The code's token.</param>
    public Task<T> CloseAt<T>(Func<Task<T>> run, CancellationToken cancellation)
    {
        if (!cancellation.CanBeCanceled)
        {
            return run();
        }

        var result = new TaskCompletionSource<T>();
        var closing = cancellation.Register(() =>
        {
            IsClosed = true;
            result.SetCanceled(cancellation);
        });
        _ = IsClosed ? Task.CompletedTask : ForwardAsync(run());
        return result.Task;

        async Task ForwardAsync(Task<T> running)
        {
            await Task.WhenAny(running);
            closing.Unregister();
            result.TrySetFromTask(running);
        }
    }

    public async Task<WaitResult<TResult>> RunAsync<TResult>(TaskOrchestrationContext context)
    {
        var (waits, values) = RunningTurn.Current is { } turn
            ? (turn.Waits, turn.Values!)
            : throw new InvalidOperationException("a wait for a state needs a worker of AddWorkflows");
        var options = new TaskOptions().WithTag(StreamTag, condition.Key);
        if (deadline != Deadlines.None)
        {
            options = options.WithTag(DeadlineTag, Deadlines.UnixMsOf(deadline).ToString(CultureInfo.InvariantCulture));
        }

        // Code that still runs at a withdrawn step has been rewound or changed since.
        var result = Withdrawn;
        while (result == Withdrawn)
        {
            // The key is the input too, so that a history shows it.
            var call = waits.Begin(this, options, tagged => context.CallActivityAsync<RawValue?>(Name, condition.Key, tagged));
            await Task.WhenAny(call);
            if (IsClosed || (waits.HasCodeEnded && call.IsCompletedSuccessfully))
            {
                _ = call.Exception;
                await new TaskCompletionSource().Task; // The branch that the code has left never goes on.
            }

            result = await ResultOfAsync(call);
        }

        if (result == TimedOut)
        {
            return new(hasTimedOut: true, value: default!);
        }

        if (!result.StartsWith(MetPrefix, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"an interceptor has changed the result of step '{Name}', which it has not written");
        }

        var value = result[MetPrefix.Length..^1];
        var selected = value == "null" ? default : (TResult?)values.Converter.Deserialize(value, typeof(TResult));
        return new(hasTimedOut: false, selected!);
    }

    private static async Task<string> ResultOfAsync(Task<RawValue?> call)
    {
        try
        {
            return (await call)?.Text ?? "";
        }
        catch (TaskFailedException failed) when (failed.FailureDetails.ErrorType == ErrorCodes.Refused)
        {
            throw DecisionRefusedException.Of(failed.FailureDetails);
        }
        catch (TaskFailedException failed)
        {
            throw new ActorClusterException(failed.FailureDetails.ErrorType, failed.FailureDetails.ErrorMessage);
        }
    }
}

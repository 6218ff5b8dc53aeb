using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>What a look at a stream has found.</summary>
/// <param name="Version">The stream's version.</param>
/// <param name="IsMet">Whether its state meets the condition.</param>
/// <param name="Value">What the code has selected from that state.</param>
internal sealed record Look(long Version, bool IsMet, object? Value);

/// <summary>
/// A step that waits for a state. It calls an activity that the cluster keeps open, and <see cref="TurnWaits"/> looks at the state. This
/// is orchestrator code, apart from <see cref="LookAsync"/>.
/// </summary>
/// <param name="Topic">The aggregate's topic.</param>
/// <param name="Key">The stream's key.</param>
/// <param name="LookAsync">Loads the state through a commit that is never sent.</param>
internal sealed record StateWait(string Topic, string Key, Func<AtomicCommit, Task<Look>> LookAsync)
{
    /// <summary>The step's result if its instance's code has ended without it.</summary>
    public const string Withdrawn = "\"withdrawn\"";

    private const string ActivityPrefix = "actorcluster.wait:";
    private const string StreamTag = "actorcluster.stream";
    private const string DeadlineTag = "actorcluster.deadline-ms";
    private const string TimedOut = "\"timed-out\"";
    private const string MetPrefix = "{\"met\":";

    /// <summary>Replays compare the name. A key may be too long for it, so the name has the key's hash.</summary>
    public string Name { get; } = $"{ActivityPrefix}{Topic}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Key)), 0, 4)}";

    public static StateWait Of<T, TResult>(object id, Func<T?, bool> condition, Func<T?, TResult> select)
        where T : class
    {
        var key = id as string ?? StreamKey.Of(id);
        ArgumentException.ThrowIfNullOrEmpty(key, nameof(id));
        var topic = AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        var turn = RunningTurn.Current;
        return new(topic, key, LookAsync);

        async Task<Look> LookAsync(AtomicCommit commit)
        {
            var state = await commit.LoadAsync<T>(id).ConfigureAwait(false);
            var version = commit.Transaction!.Loads.Find<T>(topic, key)!.Loaded.Version;
            if (!condition(state))
            {
                return new(version, IsMet: false, Value: null);
            }

            var selected = select(state);
            turn!.Values!.Check(turn, DeclaredValue.Of(selected));
            turn.Values.CheckState(turn, selected);
            return new(version, IsMet: true, selected);
        }
    }

    /// <summary>The step's result if the condition is met.</summary>
    /// <param name="value">The selected value, as the worker's converter has written it.</param>
    public static string ResultOf(string? value) => $"{MetPrefix}{value ?? "null"}}}";

    public async Task<WaitResult<TResult>> RunAsync<TResult>(TaskOrchestrationContext context, DateTime deadline)
    {
        var turn = RunningTurn.Current ?? throw new InvalidOperationException("a wait for a state needs a worker of AddWorkflows");
        var options = new TaskOptions().WithTag(StreamTag, Key);
        if (deadline != Deadlines.None)
        {
            options = options.WithTag(DeadlineTag, Deadlines.UnixMsOf(deadline).ToString(CultureInfo.InvariantCulture));
        }

        // Code that still runs at a withdrawn step has been rewound or changed since.
        var result = Withdrawn;
        while (result == Withdrawn)
        {
            result = await CallAsync(context, turn.Waits.Add(this, options));
            if (turn.Waits.HasCodeEnded)
            {
                await new TaskCompletionSource().Task; // The branch that the code has left never goes on.
            }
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
        var selected = value == "null" ? default : (TResult?)turn.Values!.Converter.Deserialize(value, typeof(TResult));
        return new(hasTimedOut: false, selected!);
    }

    /// <summary>The key is the input too, so that a history shows it.</summary>
    private async Task<string> CallAsync(TaskOrchestrationContext context, TaskOptions options)
    {
        try
        {
            return (await context.CallActivityAsync<RawValue?>(Name, Key, options))?.Text ?? "";
        }
        catch (TaskFailedException failed) when (failed.FailureDetails.ErrorType == ErrorCodes.Refused)
        {
            throw DecisionRefusedException.Parse(failed.FailureDetails.ErrorMessage);
        }
        catch (TaskFailedException failed)
        {
            throw new ActorClusterException(failed.FailureDetails.ErrorType, failed.FailureDetails.ErrorMessage);
        }
    }
}

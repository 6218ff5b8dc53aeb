using ActorCluster.Core;
using ActorCluster.Core.Storage;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Admission;

/// <summary>
/// Refuses a command if one of its <see cref="Limits"/> is reached. Each node decides before a command enters the log, so the limits are
/// not part of the replicated state.
/// </summary>
/// <param name="settings">The limits.</param>
/// <param name="view">Provides the current counts and sizes of the state.</param>
/// <param name="read">Reads linearizably. With a null query, the read only brings this node up to date.</param>
/// <param name="execute">Submits a command to the log.</param>
internal sealed class NodeCapacity(
    NodeSettings settings,
    NodeView view,
    Func<Query?, CancellationToken, Task<ReadAnswer>> read,
    Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    private volatile bool _hasCaughtUp;

    public CountLimits Counts { get; } = new(settings, view, read, execute);

    /// <summary>Returns why the heap has no room for new data; null if there is room.</summary>
    public Func<string?> HeapProblem { get; init; } = () => null;

    /// <summary>Null in the default space.</summary>
    public SpaceQuota? Quota { get; init; }

    public DiskReserve? Disk { get; init; }

    public KeyRoom KeyRoom { get; init; } = new(settings.Keys.QuotaBytes, HeapLimit.Bytes);

    /// <summary>Why <see cref="OperationCost.Data"/> is refused; null if it is not. For data that bypasses the log.</summary>
    public string? GrowthProblem => ProblemOf(OperationCost.Data.LimitsFor(0));

    /// <inheritdoc cref="CountLimits.SagasProblem"/>
    public string? SagasProblem => Counts.SagasProblem ?? (GrowthProblem is { } problem ? $"no room ({problem})" : null);

    /// <summary>The same as <see cref="GrowthProblem"/>, for data that stays in the heap.</summary>
    public string? GrowthProblemOf(HeapKind kind) => GrowthProblem ?? view.HeapBudget.ProblemOf(kind, 1);

    /// <summary>Returns one warning for each limit that is reached.</summary>
    public IEnumerable<Concern> Warnings()
    {
        var ofDisk = Disk?.ProblemOf(Limits.Storage) ?? Disk?.ProblemOf(Limits.Reserve);
        var ofKeys = ProblemOfState(Limits.Keys);
        var ofQuota = ProblemOfState(Limits.Storage);
        string?[] problems = [ofKeys, ofDisk, ofQuota, ProblemOf(Limits.Overdraft)];
        var warnings = Concern.Of(problems.OfType<string>().Concat(Counts.Warnings()));
        if (ofQuota is null && Quota?.EarlyWarning is { } near)
        {
            warnings = warnings.Prepend(new(near) { Kind = SpaceQuota.WarningKind });
        }

        return ofKeys is null && view.KeySpace.EarlyWarning(KeyRoom) is { } early
            ? warnings.Prepend(new(early) { Kind = "quota" })
            : warnings;
    }

    public Task<Answer> ExecuteAsync(ParsedCommand command, Limits limits, CancellationToken cancellation)
    {
        Disk?.Count(command.Bytes.Length);
        if (ProblemOfNode(limits) is { } problem)
        {
            return Task.FromResult(Failures.Of(Code.NoSpace, problem));
        }

        if (limits.HasFlag(Limits.Storage) && view.Buffers.IsOverrun)
        {
            return Task.FromResult(Failures.Of(Code.TooManyRequests, BufferBudget.Refusal));
        }

        // The request that wakes a space arrives before its size is known.
        var isSizeUnknown = !_hasCaughtUp && Quota is not null && limits.HasFlag(Limits.Storage);
        return isSizeUnknown || ProblemOfState(limits) is not null
            ? ConfirmAsync(command, limits, cancellation)
            : SubmitAsync(command, limits, cancellation);
    }

    /// <summary>Why a command would be refused now. For operations that enter the log inside another one; it reserves no room.</summary>
    public string? ProblemOf(ParsedCommand command) => ProblemOf(command.FindLimits()) ?? Counts.ProblemOf(command);

    public string? ProblemOf(Limits limits) => ProblemOfNode(limits) ?? ProblemOfState(limits);

    private string? ProblemOfNode(Limits limits) => Disk?.ProblemOf(limits) ?? (limits.HasFlag(Limits.Heap) ? HeapProblem() : null);

    private string? ProblemOfState(Limits limits) =>
        Quota?.ProblemOf(limits)
        ?? (limits.HasFlag(Limits.Reserve) ? view.HeapBudget.ProblemOf(HeapKind.Events, 1) : null)
        ?? (limits.HasFlag(Limits.Keys) ? view.KeySpace.Problem(KeyRoom) : null);

    private Task<Answer> SubmitAsync(ParsedCommand command, Limits limits, CancellationToken cancellation) =>
        limits.HasFlag(Limits.Counts) ? Counts.ExecuteAsync(command, cancellation) : execute(command, cancellation);

    /// <summary>Catches up before refusing the command, because a command at another node may just have freed space.</summary>
    private async Task<Answer> ConfirmAsync(ParsedCommand command, Limits limits, CancellationToken cancellation)
    {
        try
        {
            await read(null, cancellation);
            _hasCaughtUp = true;
        }
        catch (ReadUnavailableException cause)
        {
            return ProblemOf(limits) is { } known ? Failures.Of(Code.NoSpace, known) : Failures.Of(Code.Unavailable, cause.Message);
        }

        return ProblemOf(limits) is { } current ? Failures.Of(Code.NoSpace, current) : await SubmitAsync(command, limits, cancellation);
    }
}

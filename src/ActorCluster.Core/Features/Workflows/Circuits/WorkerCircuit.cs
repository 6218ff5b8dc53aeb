using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>The numbers are stored. The worker's node sets the first three, and a probe's result the others.</summary>
internal enum CircuitStage : byte
{
    Closed,
    Open,

    /// <summary>The worker gets one attempt.</summary>
    Probing,
    ProbeSucceeded,
    ProbeFailed,
}

/// <summary>
/// The circuit of one activity on one worker: whether the worker gets attempts, how many at once, and how they have ended.
/// </summary>
/// <remarks>
/// The window limits the attempts in flight. It is 1 after a probe, and each failure takes one off. It grows by one after as many
/// successes as it is wide, and from ten on after every ten. So it settles where a tenth of the attempts fail:
/// <code>
/// attempts in flight, round by round:   1  2  3 … 10  11  12 … 20  22 (two fail)  22  22
/// </code>
/// </remarks>
internal sealed record WorkerCircuit(long Worker, DeclaredBreaker Breaker)
{
    public const int NoWindow = int.MaxValue;

    /// <summary>Once so many different instances have failed again without a success between, the dependency is probably down.</summary>
    private const int MaxExcused = 50;

    private const int SuccessesPerStep = 10;

    /// <summary>Neither a single failure in a quiet time nor a call that always fails takes the window below this.</summary>
    private const int SmallWindow = 10;
    private const int MaxErrorLength = 200;

    public CircuitStage Stage { get; init; }

    /// <summary>The <see cref="Totals.NextNumber"/> of the node's last decision. Earlier leases no longer affect the circuit.</summary>
    public long Since { get; init; }

    public int Window { get; init; } = NoWindow;

    /// <summary>The successes since the window last grew.</summary>
    public int Credit { get; init; }

    public long Succeeded { get; init; }

    public long Failed { get; init; }

    /// <summary>The failures that speak against the dependency, since the last success or decision.</summary>
    public long FailuresInRow { get; init; }

    /// <summary>The instances whose failures were blamed on themselves instead, in the same time.</summary>
    public int ExcusedInRow { get; init; }

    /// <summary>
    /// Whether a call has fallen back since the circuit last opened. Such calls never wait in a queue, so the probe is kept for the next of
    /// them. The node ends that by moving the circuit to <see cref="CircuitStage.Probing"/> again.
    /// </summary>
    public bool AwaitsUntriedCall { get; init; }

    /// <summary>Whether the last probe was the newest untried call, and has failed. The next then takes the oldest call of all.</summary>
    public bool ProbesOldest { get; init; }

    /// <summary>These two are from the same sequence as <see cref="Since"/>.</summary>
    public long LastSuccess { get; init; }

    public long LastFailure { get; init; }

    public string ErrorType { get; init; } = "";

    public string ErrorMessage { get; init; } = "";

    public string LastError => ErrorType == "" ? "" : $"{ErrorType}: {ErrorMessage}";

    public bool IsOpen => Stage is not (CircuitStage.Closed or CircuitStage.ProbeSucceeded);

    public StoreKey RowKey => WorkflowTables.KeyOf(Worker).Text(Breaker.Activity.ToUpperInvariant());

    public static IEnumerable<WorkerCircuit> All(IStoreReader store) =>
        store.Rows(WorkflowTables.Circuits, [], []).Select(row => FieldCoding.Decode(row.Value, Read));

    public WorkerCircuit MovedTo(CircuitStage stage, long number) => this with
    {
        Stage = stage,
        Since = number,
        Window = 1,
        Credit = 0,
        FailuresInRow = 0,
        ExcusedInRow = 0,
        AwaitsUntriedCall = AwaitsUntriedCall && (Stage, stage) is (CircuitStage.Open, CircuitStage.Probing),
    };

    /// <param name="number">Orders the result among the others.</param>
    /// <param name="slots">The worker's own limit. A window as wide as that is removed.</param>
    public WorkerCircuit AfterSuccess(long number, int slots)
    {
        var next = this with
        {
            Stage = Stage == CircuitStage.Probing ? CircuitStage.ProbeSucceeded : Stage,
            Succeeded = Succeeded + 1,
            FailuresInRow = 0,
            ExcusedInRow = 0,
            LastSuccess = number,
            ProbesOldest = false,
        };
        if (Window == NoWindow)
        {
            return next;
        }

        return Credit + 1 < Math.Min(Window, SuccessesPerStep)
            ? next with { Credit = Credit + 1 }
            : next with { Credit = 0, Window = Window + 1 < slots ? Window + 1 : NoWindow };
    }

    /// <param name="number">Orders the result among the others.</param>
    /// <param name="failure">The attempt's failure.</param>
    /// <param name="running">The attempts in flight, including this one.</param>
    /// <param name="isSuspect">Whether other calls have succeeded since this one first failed.</param>
    /// <param name="isCounted">Whether its instance has already failed since the last success.</param>
    public WorkerCircuit AfterFailure(long number, WorkflowFailure failure, int running, bool isSuspect, bool isCounted)
    {
        var blamesCall = isSuspect && ExcusedInRow < MaxExcused;
        var used = Math.Min(Window, Math.Max(running, SmallWindow));
        return this with
        {
            Stage = Stage == CircuitStage.Probing ? CircuitStage.ProbeFailed : Stage,
            Window = Math.Max(used - 1, blamesCall ? Math.Min(used, SmallWindow) : 1),
            Failed = Failed + 1,
            FailuresInRow = FailuresInRow + (blamesCall ? 0 : 1),
            ExcusedInRow = ExcusedInRow + (blamesCall && !isCounted ? 1 : 0),
            LastFailure = number,
            ErrorType = WaitText.Cut(failure.Type, MaxErrorLength),
            ErrorMessage = WaitText.Cut(failure.Message, MaxErrorLength),
        };
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Number(Worker);
        DeclaredBreaker.Write(writer, Breaker);
        writer.Octet((byte)Stage);
        writer.Numbers(Since, Window, Credit, Succeeded, Failed, FailuresInRow, ExcusedInRow, LastSuccess, LastFailure);
        writer.Flag(AwaitsUntriedCall);
        writer.Text(ErrorType);
        writer.Text(ErrorMessage);
        if (ProbesOldest)
        {
            writer.Flag(true);
        }

        return writer.Written;
    }

    private static WorkerCircuit Read(ref CompactReader reader) => new(reader.Number(), DeclaredBreaker.Read(ref reader))
    {
        Stage = reader.Choice<CircuitStage>(),
        Since = reader.Number(),
        Window = (int)reader.Number(),
        Credit = (int)reader.Number(),
        Succeeded = reader.Number(),
        Failed = reader.Number(),
        FailuresInRow = reader.Number(),
        ExcusedInRow = (int)reader.Number(),
        LastSuccess = reader.Number(),
        LastFailure = reader.Number(),
        AwaitsUntriedCall = reader.Flag(),
        ErrorType = reader.Text(),
        ErrorMessage = reader.Text(),
        ProbesOldest = !reader.IsAtEnd && reader.Flag(),
    };
}

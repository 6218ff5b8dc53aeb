using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using Xunit;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>A replicated state with a clock. Operations pass through the log's encoding.</summary>
internal sealed class WorkflowRig
{
    public static readonly WorkLimits Limits = new(
        MaxAttempts: 3, GraceMs: 1000, TurnTimeoutMs: 60_000, ActivityTimeoutMs: 600_000, MaxHistoryBytes: 32 << 20,
        MaxHistoryEvents: 100_000);

    /// <param name="isRevised">False for the rules of release 0.6.</param>
    /// <param name="store">Null for one in memory.</param>
    public WorkflowRig(bool isRevised = true, IStore? store = null)
    {
        State = new(store ?? new MemoryStore());
        if (isRevised)
        {
            Agree();
        }
    }

    public ReplicatedState State { get; private set; }

    public Term Term { get; set; } = new(1);

    public long NowUnixMs { get; set; } = 1_000_000;

    public static Worker WorkerOf(long id, int slots = 100) =>
        new(id, "n1") { MaxTurns = slots, MaxActivities = slots, MaxEntities = slots, Limits = Limits };

    public static WorkflowEvent Activity(int task, string name = "step") => new(Kind.ActivityScheduled) { TaskId = task, Name = name };

    public static WorkflowEvent Tagged(int task, string name, params string[] tags) =>
        Activity(task, name) with { Tags = tags.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]) };

    public static WorkflowEvent Failed(string type, string message) => End(WorkflowStatus.Failed) with { Failure = new(type, message) };

    public static WorkflowEvent Mismatch() => Failed("DurableTask.Core.Exceptions.NonDeterministicOrchestrationException", "it differs");

    public static WorkflowEvent Timer(int task, long dueUnixMs) => new(Kind.TimerCreated) { TaskId = task, DueUnixMs = dueUnixMs };

    public static WorkflowEvent Child(int task, string id) => new(Kind.ChildStarted) { TaskId = task, Name = "child", Target = id };

    public static WorkflowEvent Result(string? data = null) => new(Kind.ActivityCompleted) { Data = data };

    public static WorkflowEvent Failure() => new(Kind.ActivityFailed) { Failure = new("Broken", "it broke") };

    public static WorkflowEvent End(WorkflowStatus status = WorkflowStatus.Completed, string? output = null) =>
        new(Kind.Ended) { Status = status, Data = output };

    public static string Text(IEnumerable<WorkflowEvent> events) =>
        string.Join(", ", events.Where(each => each.Kind != Kind.TurnStarted)
            .Select(each => each.TaskId < 0 ? $"{each.Kind}" : $"{each.Kind} {each.TaskId}"));

    /// <summary>What a workflow's code can see of these events.</summary>
    public static string Digest(IEnumerable<WorkflowEvent> events) => string.Concat(events.Select(
        each => $"{each.Kind} {each.TaskId} {each.Name} {each.Data} {(each.Kind == Kind.TurnStarted ? each.AtUnixMs : 0)}; "));

    public ApplyResult Apply(params Operation[] operations)
    {
        var decoded = operations.Select(each => each is WorkflowOperation own && own.GetType().Assembly == typeof(Worker).Assembly
            ? WorkflowCoding.Decode(WorkflowCoding.Encode(own))
            : each);
        return State.Apply(new EntryId(Term, State.Applied.Index.Next), new Command(NowUnixMs, [.. decoded]));
    }

    public void Agree(int format = LogFormat.Known) => Apply(new AgreeOnFormat(format));

    public int Do(WorkflowOperation operation)
    {
        var result = Apply(operation);
        Assert.Null(result.Rejection);
        return ((WorkflowOutcome)result.Results[0]).Changed;
    }

    public T Ask<T>(Query query)
        where T : QueryResult => (T)State.Ask(query).Result!;

    public void Connect(long id = 1, int slots = 100) => Do(new ConnectWorker(WorkerOf(id, slots)));

    public void Start(string id, string name = "flow") => Do(new StartWorkflow(id, name, "1"));

    public void Limit(LimitSettings? settings, LimitChange action = LimitChange.Declare, WorkKind kind = WorkKind.Activity) =>
        Do(new ChangeLimit(kind, kind == WorkKind.Activity ? "Step" : "Flow", action, settings ?? LimitSettings.None));

    public int Pass(long ms, long keepEndedMs = 0)
    {
        NowUnixMs += ms;
        return Do(new AdvanceWorkflows(keepEndedMs));
    }

    public List<LeasedItem> Held(long worker = 1, long after = 0)
    {
        List<LeasedItem> held = [];
        for (var hasMore = true; hasMore; after = held.Count > 0 ? held[^1].Token.Lease : after)
        {
            var page = Ask<LeasedWork>(new LeasedWorkQuery(worker, after, StreamsHistory: false));
            held.AddRange(page.Items);
            hasMore = page.HasMore;
        }

        return held;
    }

    public LeasedItem TurnOf(string id) => Assert.Single(Held(), item => item.Id == id && item.Kind != WorkKind.Activity);

    public void Complete(LeasedItem item, params WorkflowEvent[] response) => Do(new CompleteWork(item.Token, item.Kind, response));

    /// <summary>Completes the turn that worker 1 holds, and returns its new events.</summary>
    public string Turn(string id, params WorkflowEvent[] response)
    {
        var turn = TurnOf(id);
        Complete(turn, response);
        return Text(turn.New);
    }

    public void Finish(string id, int task, WorkflowEvent result) =>
        Complete(Assert.Single(Held(), item => item.Id == id && item.Kind == WorkKind.Activity && item.New[0].TaskId == task), result);

    public WorkflowInfo? Info(string id) => Ask<WorkflowFound>(new WorkflowQuery(id, WithPayloads: true)).Workflow;

    public List<WorkflowEvent> History(string id)
    {
        List<WorkflowEvent> events = [];
        for (long? next = 0; next is { } from;)
        {
            var page = Ask<WorkflowHistory>(new WorkflowHistoryQuery(id, from));
            events.AddRange(page.Events);
            next = page.Next;
        }

        return events;
    }

    public IReadOnlyList<ParkedItem> Parked() => Ask<ParkedWork>(new ParkedWorkQuery(null, 1000)).Items;

    public WorkItem? Item(string id, int task = WorkflowEvent.NoTask) =>
        State.Context.Open<WorkflowStore>().Work.ItemsOf(id).Find(item => item.Key.TaskId == task && !item.IsRepeat);

    /// <summary>The names of the activities that a worker holds.</summary>
    public string Running(long worker = 1) =>
        string.Join(", ", Held(worker).Where(item => item.Kind == WorkKind.Activity).Select(item => item.New[0].Name));

    public List<string> Rows() =>
    [
        .. from table in Enumerable.Range(144, 16).Concat(Enumerable.Range(166, 10))
           from row in State.Context.Store.Rows(new Table((byte)table), [], [])
           select $"{table} {Convert.ToHexString(row.Key)} {Convert.ToHexString(row.Value)}",
    ];

    /// <summary>Replaces the state with one that is loaded from its snapshot.</summary>
    public void Restart()
    {
        using var cursor = State.BeginSnapshot();
        using var stream = new MemoryStream();
        while (cursor.Next() is { } block)
        {
            stream.Write(block.Span);
        }

        var loader = new StateLoader();
        for (var rest = stream.ToArray().AsMemory(); !loader.IsComplete;)
        {
            var needed = loader.Needed;
            loader.Take(rest[..needed]);
            rest = rest[needed..];
        }

        State = loader.State!;
    }
}

using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>Registers a worker with its limits, and gives it a circuit for each of its breakers before it gets work.</summary>
internal sealed record ConnectWithBreakers(IReadOnlyList<DeclaredBreaker> Breakers, ConnectWithLimits Connect) : WorkflowOperation
{
    public const int MaxBreakers = 200;

    public static ConnectWithBreakers Read(ref CompactReader reader) =>
        new(reader.List(DeclaredBreaker.Read), ConnectWithLimits.Read(ref reader));

    public static void Write(RecordWriter writer, ConnectWithBreakers connect)
    {
        writer.List(connect.Breakers, DeclaredBreaker.Write);
        ConnectWithLimits.Write(writer, connect.Connect);
    }

    public override Rejection? Check(RuleContext context) => Breakers.Count > MaxBreakers
        ? new(RejectionReason.Invalid, $"a worker declares at most {MaxBreakers} breakers")
        : Breakers.Select(each => each.Check()).FirstOrDefault(rejection => rejection is not null) ?? Connect.Check(context);

    protected override int Change(WorkflowStore workflows)
    {
        if (Connect.Limits.Count > 0)
        {
            workflows.Declarations.Add(Connect.Worker.Id, Connect.Limits);
        }

        var added = ConnectWorker.Register(workflows, Connect.Worker);
        foreach (var breaker in added == 0 ? [] : Breakers)
        {
            workflows.Work.Circuits.Add(workflows.Work.FindWorker(Connect.Worker.Id)!, breaker);
        }

        return added;
    }
}

/// <summary>The decision of a worker's node. It has no effect unless <paramref name="Since"/> is still the circuit's.</summary>
internal sealed record MoveCircuit(long Worker, string Activity, long Since, CircuitStage Stage) : WorkflowOperation
{
    public static MoveCircuit Read(ref CompactReader reader) =>
        new(reader.Number(), reader.Text(), reader.Number(), reader.Choice<CircuitStage>());

    public static void Write(RecordWriter writer, MoveCircuit move)
    {
        writer.Number(move.Worker);
        writer.Text(move.Activity);
        writer.Number(move.Since);
        writer.Octet((byte)move.Stage);
    }

    protected override int Change(WorkflowStore workflows)
    {
        var worker = workflows.Work.FindWorker(Worker);
        if (worker?.GateOf(WorkKind.Activity, Activity)?.Circuit is not { } circuit || circuit.Since != Since)
        {
            return 0;
        }

        workflows.Work.Circuits.Move(worker, circuit, Stage);
        return 1;
    }
}

/// <summary>The circuits of the workers whose streams are open at a node.</summary>
internal sealed record CircuitsQuery(string Node) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var gates = context.Open<WorkflowStore>().Work.Workers.Where(each => each.Worker.Node == Node && !each.Worker.IsClosed)
            .SelectMany(each => each.Gates);
        return (new CircuitList([.. gates.Select(gate => (gate.Circuit, gate.Running))]), null);
    }
}

internal sealed record CircuitList(IReadOnlyList<(WorkerCircuit Circuit, int Running)> Circuits) : QueryResult;

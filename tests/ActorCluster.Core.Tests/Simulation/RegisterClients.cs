using System.Text;
using ActorCluster.Core.Histories;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Paxos;
using RegisterOperation = ActorCluster.Core.Paxos.RegisterOperation;

namespace ActorCluster.Core.Tests.Simulation;

/// <summary>
/// Clients of registers: each has one operation under way, at any node, and never repeats one. What they saw is judged in the end: one order of all
/// operations on a register, and versions that say the same.
/// </summary>
internal sealed class RegisterClients(World world)
{
    private const int PatienceUnits = 1500;
    private readonly List<RecordedOperation> history = [];
    private readonly Dictionary<(string Key, long Version), string> written = [];
    private readonly Client[] clients = [.. Enumerable.Range(0, world.Protocol.HasRegisters ? world.Rng.Between(3, 6) : 0).Select(_ => new Client())];
    private readonly int keys = world.Protocol.HasRegisters ? world.Rng.Between(1, world.Profile.HasContendedRegister ? 1 : 3) : 0;
    private long operations;
    private long admissions = RegistersMember.AdmissionReads;

    /// <summary>The fewest operations that any client has had done.</summary>
    public long FewestCompleted => clients.Length == 0 ? 0 : clients.Min(client => client.Completed);

    /// <summary>Whether every client has had so many operations done; where there are no registers there is none that waits.</summary>
    public bool HaveCompleted(long count) => clients.All(client => client.Completed >= count);

    public void Begin()
    {
        for (var number = 0; number < clients.Length; number++) ScheduleNext(number);
        if (clients.Length > 0) world.Schedule(1, new Event(EventKind.RegisterAdmission));
    }

    /// <summary>A client begins, or gives up.</summary>
    public void Happen(in Event what)
    {
        if (what.Kind == EventKind.RegisterAdmission)
        {
            // Where members restart all the time, they are admitted soon, and asked no more after that: most steps are to be those of registers.
            var isContended = world.Profile.HasContendedRegister;
            foreach (var node in world.Nodes.Where(node => node.Member is RegistersMember member && !(isContended && member.IsAdmitted)))
                world.Schedule(1, new Event(EventKind.RegisterRequest, node.Number, What: new Happening.ReadRequested(--admissions, false)));
            world.Schedule(isContended ? 5 : 50, what);
            return;
        }

        var client = clients[what.Attempt.Client];
        if (what.Attempt.Number == 0)
        {
            Ask(what.Attempt.Client);
        }
        else if (client.Asked is { } asked && asked.Operation.Id == what.Attempt.Number)
        {
            Complete(what.Attempt.Client, RegisterResult.Without(asked.Operation.Id, RegisterOutcome.Unknown));
        }
    }

    public void Answered(RegisterResult result)
    {
        var number = Array.FindIndex(clients, client => client.Asked?.Operation.Id == result.Id);
        if (number >= 0) Complete(number, result);
    }

    public void Judge()
    {
        for (var number = 0; number < clients.Length; number++)
        {
            // What is under way now may have written already.
            if (clients[number].Asked is { } asked) Complete(number, RegisterResult.Without(asked.Operation.Id, RegisterOutcome.Unknown));
        }

        foreach (var key in history.GroupBy(operation => operation.Key))
        {
            // Versions are a register's own, as revisions are a store's.
            var verdict = HistoryCheck.Judge([.. key]);
            if (verdict.Violations.Count > 0)
            {
                var broken = verdict.Violations[0];
                throw new SimulationFailure($"registers: {broken.What}: {string.Join("; ", broken.Operations.Take(6).Select(Describe))}");
            }
        }
    }

    private void Ask(int number)
    {
        var client = clients[number];
        var key = $"r{world.Rng.Between(1, keys)}";
        var value = $"v{++operations}";
        var (knownVersion, knownValue) = client.Known.GetValueOrDefault(key);
        var data = Encoding.UTF8.GetBytes(value);
        var operation = world.Rng.Between(0, 99) switch
        {
            < 35 => new RegisterOperation(operations, key, RegisterOperationKind.Get),
            < 60 => new RegisterOperation(operations, key, RegisterOperationKind.Set, data),
            < 85 => new RegisterOperation(operations, key, RegisterOperationKind.Set, data, knownVersion),
            _ => new RegisterOperation(operations, key, RegisterOperationKind.Delete),
        };
        client.Asked = (operation, world.Now, knownValue);

        // A node that is no member, or has lost its data, never answers. Once the faults have ended, a run of bad luck must not look like a
        // cluster that is stuck.
        var nodes = world.Network.IsPerfect && world.Operators.Members.Where(member => !member.IsStruck).ToList() is [_, ..] members
            ? members
            : world.InUse;
        var node = nodes[world.Rng.Between(0, nodes.Count - 1)];
        world.Schedule(1, new Event(EventKind.RegisterRequest, node.Number, What: new Happening.RegisterRequested(operation)));
        world.Schedule(PatienceUnits, new Event(EventKind.RegisterClient, Attempt: new Attempt(number, operation.Id)));
    }

    private void Complete(int number, RegisterResult result)
    {
        var client = clients[number];
        var (operation, began, expected) = client.Asked!.Value;
        client.Asked = null;
        ScheduleNext(number);
        var isRead = operation.Kind == RegisterOperationKind.Get;
        var kind = operation.Kind switch
        {
            RegisterOperationKind.Get => OperationKind.Get,
            RegisterOperationKind.Delete => OperationKind.Delete,
            _ => operation.Expected is null ? OperationKind.Put : OperationKind.CompareAndSet,
        };
        var outcome = result.Outcome switch
        {
            RegisterOutcome.Unknown when !isRead => OperationOutcome.Unknown,
            RegisterOutcome.Unknown or RegisterOutcome.Unavailable => OperationOutcome.Failed,
            _ => OperationOutcome.Ok,
        };
        var hasWritten = outcome == OperationOutcome.Ok && !isRead && result.Outcome == RegisterOutcome.Done;
        var shown = hasWritten ? result.State : result.Found;
        history.Add(new RecordedOperation(history.Count + 1, $"c{number}", kind, operation.Key, new Moment(began * 2), new Moment((world.Now * 2) + 1), outcome)
        {
            Value = operation.Kind == RegisterOperationKind.Set ? Encoding.UTF8.GetString(operation.Data.Span) : null,
            Expected = kind == OperationKind.CompareAndSet ? expected : null,
            Succeeded = kind == OperationKind.CompareAndSet && hasWritten,
            Found = outcome == OperationOutcome.Ok && !(kind == OperationKind.CompareAndSet && hasWritten) ? Text(result.Found) : null,
            Revision = outcome == OperationOutcome.Ok && (hasWritten || shown.Exists) ? new Revision(shown.Version) : null,
        });
        if (outcome != OperationOutcome.Ok) return;
        world.Coverage.Add(hasWritten ? Met.RegisterWritten : Met.RegisterRead);
        client.Completed++;
        client.Known[operation.Key] = result.State.Exists ? (result.State.Version, Text(result.State)) : (0, null);
        if (result.State.Exists && !written.TryAdd((operation.Key, result.State.Version), Text(result.State)!)
            && written[(operation.Key, result.State.Version)] != Text(result.State))
            throw new SimulationFailure($"registers: version {result.State.Version} of {operation.Key} has two values");
    }

    private void ScheduleNext(int number) => world.Schedule(world.Rng.Between(1, 60), new Event(EventKind.RegisterClient, Attempt: new Attempt(number, 0)));

    private static string? Text(RegisterState state) => state.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null;

    private static string Describe(RecordedOperation operation) =>
        $"{operation.Client} {operation.Start.Nanoseconds / 2}-{operation.End.Nanoseconds / 2} {operation.Kind} {operation.Value} expected {operation.Expected} found {operation.Found} version {operation.Revision} {operation.Outcome}";

    private sealed class Client
    {
        public (RegisterOperation Operation, long Began, string? Expected)? Asked { get; set; }

        public long Completed { get; set; }

        /// <summary>The version and the value that it last saw of each register.</summary>
        public Dictionary<string, (long Version, string? Value)> Known { get; } = [];
    }
}

namespace ActorCluster.MultiNode.Tests.Faults.Repeats;

internal enum CallKind
{
    /// <summary>A store's update with a request ID.</summary>
    Update,

    /// <summary>A function that updates the total, updates the customer with a request ID, and publishes.</summary>
    CommitWithUpdateId,

    /// <summary>The same function, with the ID on the commit instead.</summary>
    CommitWithOwnId,

    /// <summary>A prepared commit with an ID, which only publishes.</summary>
    PreparedCommit,

    /// <summary>The typed start of a workflow, which adds to the charges.</summary>
    Start,
}

/// <summary>One call of a customer, and what its event does to its handler.</summary>
internal sealed record RepeatCall(string Id, string Customer, CallKind Kind)
{
    /// <summary>Whether another writer changes the handler's stream during its first run.</summary>
    public bool MeetsConflict { get; init; }

    /// <summary>Whether the event is a dead letter until the next repair.</summary>
    public bool IsPoison { get; init; }

    public bool Publishes => Kind is CallKind.CommitWithUpdateId or CallKind.CommitWithOwnId or CallKind.PreparedCommit;
}

/// <summary>A generated program, and the model that runs each of its calls once and in order.</summary>
/// <param name="Rounds">In a round, customers call concurrently. Each waits for a call before the next one.</param>
internal sealed record RepeatPlan(RepeatCall[][] Rounds)
{
    public static readonly string[] Customers = ["ann", "bob", "cy"];

    private const int CallsPerRound = 12;

    public IEnumerable<RepeatCall> Calls => Rounds.SelectMany(round => round);

    public static RepeatPlan Generate(Random random, int rounds)
    {
        var kinds = Enum.GetValues<CallKind>();
        return new([.. Enumerable.Range(0, rounds).Select(round => Enumerable.Range(0, CallsPerRound).Select(CallOf(round)).ToArray())]);

        Func<int, RepeatCall> CallOf(int round) => number =>
            new($"{round}.{number}", Customers[random.Next(Customers.Length)], kinds[random.Next(kinds.Length)])
            {
                MeetsConflict = random.Next(3) == 0,
                IsPoison = random.Next(4) == 0,
            };
    }

    /// <summary>The IDs that each stream must have. Those of the total and the charges have no order among customers.</summary>
    public SortedDictionary<string, string> ExpectedStreams()
    {
        SortedDictionary<string, string> streams = new(StringComparer.Ordinal)
        {
            [RepeatApplication.Total] = Sorted(IdsOf(call => call.Kind is CallKind.CommitWithUpdateId or CallKind.CommitWithOwnId)),
            [RepeatApplication.Charges] = Sorted(IdsOf(call => call.Kind is CallKind.Start)),
        };
        foreach (var customer in Customers)
        {
            var own = IdsOf(call => call.Customer == customer && call.Kind is not (CallKind.PreparedCommit or CallKind.Start));
            streams[customer] = string.Join(' ', own);
            streams[RepeatApplication.JournalOf(customer)] = string.Join(' ', IdsOf(call => call.Customer == customer && call.Publishes));
        }

        return streams;

        IEnumerable<string> IdsOf(Func<RepeatCall, bool> counts) => Calls.Where(counts).Select(call => call.Id);
    }

    public static string Sorted(IEnumerable<string> ids) => string.Join(' ', ids.Order(StringComparer.Ordinal));
}

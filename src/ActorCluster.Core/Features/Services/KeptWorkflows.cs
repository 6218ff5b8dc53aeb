using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Services;

/// <summary>How long services keep their completed workflows, and perhaps their canceled ones.</summary>
/// <param name="Edition">Changes with each declaration.</param>
/// <param name="PeriodsMs">The different periods among all workflows.</param>
internal sealed record KeptWorkflows(long Edition, IReadOnlyList<long> PeriodsMs)
{
    /// <summary>A workflow's name in lower case, and its task hub → its period. The empty key → this record.</summary>
    private static readonly Table Rows = new(235);

    /// <summary>The same rows, for the workflows whose period also covers canceled instances.</summary>
    private static readonly Table CanceledRows = new(220);

    public static KeptWorkflows Read(IStoreReader rows) => rows.Get(Rows, []) is { } row
        ? FieldCoding.Decode(row, static (ref from) => new KeptWorkflows(from.Number(), from.NumberList()))
        : new(Edition: 0, []);

    /// <summary>0 if the workflow has no period.</summary>
    public static long DeclaredMs(IStoreReader rows, ServedName workflow, bool isCanceled = false) =>
        rows.Count(isCanceled ? CanceledRows : Rows, KeyOf(workflow.Name).Text(workflow.Scope));

    public static void Declare(IStore store, IEnumerable<ServedName> workflows, long periodMs, long canceledMs)
    {
        foreach (var workflow in workflows)
        {
            store.SetCount(Rows, KeyOf(workflow.Name).Text(workflow.Scope), periodMs);
            if (DeclaredMs(store, workflow, isCanceled: true) != canceledMs)
            {
                store.SetCount(CanceledRows, KeyOf(workflow.Name).Text(workflow.Scope), canceledMs);
            }
        }

        long[] periods = [.. store.Rows(Rows, [0], []).Select(row => store.Count(Rows, row.Key)).Distinct().Order()];
        store.PutNumbers(Rows, [], [Read(store).Edition + 1, periods.Length, .. periods]);
    }

    /// <summary>Null if no service declares one. A worker of any hub can run an instance without a hub, and the other way round.</summary>
    public long? PeriodMsOf(IStoreReader rows, string hub, string name, bool isCanceled)
    {
        if (PeriodsMs.Count == 0)
        {
            return null;
        }

        if (DeclaredMs(rows, new(NameKind.Workflow, hub, name), isCanceled) is > 0 and var own)
        {
            return own;
        }

        var table = isCanceled ? CanceledRows : Rows;
        var others = hub == "" ? KeyOf(name) : KeyOf(name).Text("");
        return rows.RowsWithPrefix(table, others).Max(row => (long?)rows.Count(table, row.Key));
    }

    private static StoreKey KeyOf(string name) => new StoreKey().Text(name.ToLowerInvariant());
}

/// <summary>Sets how long the completed instances of some workflows stay, also those that have completed already.</summary>
/// <param name="Workflows">The names.</param>
/// <param name="PeriodMs">0 takes an earlier declaration back.</param>
internal sealed record KeepWorkflows(IReadOnlyList<ServedName> Workflows, long PeriodMs) : ServiceOperation
{
    public bool CoversCanceled { get; init; }

    private long CanceledMs => CoversCanceled ? PeriodMs : 0;

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        if (!ChangesNothing(context.Store))
        {
            KeptWorkflows.Declare(context.Store, Workflows, PeriodMs, CanceledMs);
        }

        return new ServicesChanged();
    }

    public bool ChangesNothing(IStoreReader rows) => Workflows.All(each =>
        KeptWorkflows.DeclaredMs(rows, each) == PeriodMs && KeptWorkflows.DeclaredMs(rows, each, isCanceled: true) == CanceledMs);
}

/// <summary>Asks whether a declaration must be written.</summary>
internal sealed record KeepWorkflowsQuery(KeepWorkflows Declaration) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new ClaimStatus(Declaration.ChangesNothing(context.Store)), null);
}

using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Services;

/// <summary>What a space remembers of a service's builds. The rules do not read the history.</summary>
/// <param name="Service">The service.</param>
/// <param name="Version">Counts the changes; 0 if nothing is recorded.</param>
/// <param name="History">Empty if nothing is recorded.</param>
/// <param name="User">The user who has recorded it; empty without a login.</param>
internal sealed record RecordedContract(string Service, long Version, string History, string User) : QueryResult
{
    public static RecordedContract Read(ref CompactReader reader) => new(reader.Text(), reader.Number(), reader.Text(), reader.Text());

    public void Write(RecordWriter writer)
    {
        writer.Text(Service);
        writer.Number(Version);
        writer.Text(History);
        writer.Text(User);
    }
}

/// <summary>The contracts of a space's services in the store.</summary>
internal static class ServiceContracts
{
    public const int MaxHistoryLength = 1_000_000;

    /// <summary>A service's name → <see cref="RecordedContract"/>.</summary>
    private static readonly Table Rows = new(221);

    public static RecordedContract Of(IStoreReader store, string service) =>
        store.Get(Rows, KeyOf(service)) is { } row ? FieldCoding.Decode(row, RecordedContract.Read) : new(service, Version: 0, "", "");

    public static IEnumerable<RecordedContract> All(IStoreReader store) =>
        store.Rows(Rows, [], []).Select(row => FieldCoding.Decode(row.Value, RecordedContract.Read));

    public static void Put(RuleContext context, RecordedContract contract)
    {
        var row = new RecordWriter();
        contract.Write(row);
        context.Store.Put(Rows, KeyOf(contract.Service), row.Written.Span);
        context.NotifyOnce(new ContractTouched());
    }

    public static void Delete(RuleContext context, string service)
    {
        if (Of(context.Store, service).Version > 0)
        {
            context.Store.Delete(Rows, KeyOf(service));
            context.NotifyOnce(new ContractTouched());
        }
    }

    private static StoreKey KeyOf(string service) => new StoreKey().Text(service);
}

/// <summary>Stores a contract's next version. Of two instances that have read the same one, the second must compare again.</summary>
internal sealed record RecordContract(RecordedContract Next) : ServiceOperation
{
    public override string Subject => "the contracts of services";

    public override Rejection? Check(RuleContext context)
    {
        if (CheckName(Next.Service) is { } invalid)
        {
            return invalid;
        }

        if (Next.History.Length is 0 or > ServiceContracts.MaxHistoryLength)
        {
            return new(RejectionReason.Invalid, $"a contract's history has 1 to {ServiceContracts.MaxHistoryLength} characters");
        }

        var stored = ServiceContracts.Of(context.Store, Next.Service).Version;
        if (Next.Version != stored + 1)
        {
            return new(RejectionReason.Conflict, $"the contract of service '{Next.Service}' has version {stored}: read it again");
        }

        return stored == 0 && ServiceContracts.All(context.Store).Count() >= ServiceRegistry.MaxPerSpace
            ? new(RejectionReason.Invalid, $"a space has at most {ServiceRegistry.MaxPerSpace} contracts: retire a service")
            : null;
    }

    public override OperationResult Apply(RuleContext context)
    {
        ServiceContracts.Put(context, Next);
        return new ServicesChanged();
    }
}

internal sealed record ContractQuery(string Service) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        ServiceOperation.CheckName(Service) is { } invalid ? (null, invalid) : (ServiceContracts.Of(context.Store, Service), null);
}

/// <summary>Asks for the contracts of all services, and for the owners of topics.</summary>
internal sealed record SpaceContractsQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private static SpaceContracts Read(IStoreReader rows) => new(
        [.. ServiceContracts.All(rows)],
        NameOwners.All(rows).Where(each => each.Name.Kind == NameKind.Topic).ToDictionary(each => each.Name.Name, each => each.Owners));
}

internal sealed record SpaceContracts(
    IReadOnlyList<RecordedContract> Contracts, IReadOnlyDictionary<string, IReadOnlyList<string>> TopicOwners) : QueryResult;

/// <summary>Published after a batch that has changed a contract.</summary>
internal sealed record ContractTouched;

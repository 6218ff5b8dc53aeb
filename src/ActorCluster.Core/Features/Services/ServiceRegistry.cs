using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Services;

/// <param name="Space">The space of its instances' client.</param>
/// <param name="Name">The service.</param>
internal sealed record ServiceId(string Space, string Name)
{
    public static ServiceId Read(ref CompactReader reader) => new(reader.Text(), reader.Text());

    public void Write(RecordWriter writer)
    {
        writer.Text(Space);
        writer.Text(Name);
    }
}

/// <summary>
/// The services that are expected to run. Those of all spaces are in the default space's store, so that a node knows them without waking
/// a space.
/// </summary>
internal static class ServiceRegistry
{
    public const int MaxPerSpace = 200;

    /// <summary>Space, name → <see cref="ServiceId"/>.</summary>
    public static readonly Table Rows = new(214);

    public static StoreKey KeyOf(ServiceId service) => new StoreKey().Text(service.Space).Text(service.Name);
}

internal abstract record ServiceOperation : RuleOperation
{
    public static Rejection? CheckName(string service) => Names.Check("service", service);
}

/// <summary>Adds a service to the registry, unless it is there.</summary>
internal sealed record RegisterService(ServiceId Service) : ServiceOperation
{
    public override string Subject => "the registry of services";

    public override Rejection? Check(RuleContext context)
    {
        var known = context.Store.RowsWithPrefix(ServiceRegistry.Rows, new StoreKey().Text(Service.Space)).Count();
        var isNew = context.Store.Get(ServiceRegistry.Rows, ServiceRegistry.KeyOf(Service)) is null;
        return isNew && known >= ServiceRegistry.MaxPerSpace
            ? new(RejectionReason.Invalid, $"a space has at most {ServiceRegistry.MaxPerSpace} services: retire one")
            : CheckName(Service.Name);
    }

    public override OperationResult Apply(RuleContext context)
    {
        var row = new RecordWriter();
        Service.Write(row);
        context.Store.Put(ServiceRegistry.Rows, ServiceRegistry.KeyOf(Service), row.Written.Span);
        context.NotifyOnce(new RegistryTouched());
        return new ServicesChanged();
    }
}

/// <summary>Removes a service from the registry, if it is there.</summary>
internal sealed record RetireService(ServiceId Service) : ServiceOperation
{
    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        context.Store.Delete(ServiceRegistry.Rows, ServiceRegistry.KeyOf(Service));
        context.NotifyOnce(new RegistryTouched());
        return new ServicesChanged();
    }
}

internal sealed record RegistryQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)) { IsBrief = true }, null);

    private static RegisteredServices Read(IStoreReader rows) =>
        new([.. rows.Rows(ServiceRegistry.Rows, [], []).Select(row => FieldCoding.Decode(row.Value, ServiceId.Read))]);
}

internal sealed record RegisteredServices(IReadOnlyList<ServiceId> Services) : QueryResult;

internal sealed record ServicesChanged : LocalResult;

/// <summary>Published after a batch that has registered or retired a service.</summary>
internal sealed record RegistryTouched;

using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Services;

/// <summary>A service's declaration about the names that another service owns.</summary>
/// <param name="Service">The other service.</param>
/// <param name="IsTakeover">Whether that service loses the names, instead of sharing them.</param>
/// <param name="Names">Empty for all names.</param>
internal sealed record Agreement(string Service, bool IsTakeover, IReadOnlyList<string> Names)
{
    public bool Covers(string owner, ServedName name) => owner == Service && (Names.Count == 0 || Names.Any(name.Matches));
}

/// <summary>
/// Makes a service an owner of names, either of all or of none. It needs an agreement about each owner that came before it.
/// So if billing shares a name of orders, orders needs no declaration, and billing is refused once it has removed its own.
/// </summary>
internal sealed record ClaimNames(string Service, IReadOnlyList<ServedName> Served, IReadOnlyList<Agreement> Agreements) : ServiceOperation
{
    private const int MaxShownConflicts = 5;

    public override string Subject => "the owners of names";

    public override Rejection? Check(RuleContext context)
    {
        var services = Agreements.Select(each => each.Service).Prepend(Service);
        if (services.Select(CheckName).FirstOrDefault(each => each is not null) is { } wrong)
        {
            return wrong;
        }

        var conflicts = Served.Select(name => ConflictOf(context.Store, name)).OfType<string>().ToList();
        if (conflicts.Count == 0)
        {
            return null;
        }

        var more = conflicts.Count > MaxShownConflicts ? $"; and {conflicts.Count - MaxShownConflicts} more" : "";
        var verb = Served[0].Kind >= NameKind.Topic ? "write" : "serve";
        return new(
            RejectionReason.Conflict,
            $"service '{Service}' cannot {verb} {string.Join("; ", conflicts.Take(MaxShownConflicts))}{more}. "
            + "Choose another name, declare Share or TakeOver in AddActorClusterService, or retire the owner if it is gone");
    }

    public override OperationResult Apply(RuleContext context)
    {
        foreach (var name in Served)
        {
            NameOwners.Put(context.Store, new(name, OwnersAfter(context.Store, name)));
        }

        return new ServicesChanged();
    }

    public bool ChangesNothing(IStoreReader store) =>
        Served.All(name => OwnersAfter(store, name).SequenceEqual(NameOwners.Of(store, name)));

    private string? ConflictOf(IStoreReader store, ServedName name)
    {
        var earlier = NameOwners.Of(store, name).TakeWhile(owner => owner != Service);
        var other = earlier.FirstOrDefault(owner => !Agreements.Any(each => each.Covers(owner, name)));
        return other is null ? null : $"{name}, which belongs to service '{other}'";
    }

    private List<string> OwnersAfter(IStoreReader store, ServedName name)
    {
        return [.. NameOwners.Of(store, name).Where(owner => owner == Service || !IsTakenFrom(owner)).Union([Service])];

        bool IsTakenFrom(string owner) => Agreements.Any(each => each.IsTakeover && each.Covers(owner, name));
    }
}

/// <summary>Asks whether a claim must be written. It is rejected as the claim would be.</summary>
internal sealed record ClaimQuery(ClaimNames Claim) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        Claim.Check(context) is { } rejection ? (null, rejection) : (new ClaimStatus(Claim.ChangesNothing(context.Store)), null);
}

internal sealed record ClaimStatus(bool IsStored) : QueryResult;

/// <summary>Frees all names of a service in this space, and forgets its contract.</summary>
internal sealed record ReleaseNames(string Service) : ServiceOperation
{
    public override string Subject => "the owners of names";

    public override Rejection? Check(RuleContext context) => CheckName(Service);

    public override OperationResult Apply(RuleContext context)
    {
        foreach (var owned in NameOwners.All(context.Store).Where(each => each.Owners.Contains(Service)).ToList())
        {
            NameOwners.Put(context.Store, owned with { Owners = [.. owned.Owners.Except([Service])] });
        }

        ServiceContracts.Delete(context, Service);
        return new ServicesChanged();
    }
}

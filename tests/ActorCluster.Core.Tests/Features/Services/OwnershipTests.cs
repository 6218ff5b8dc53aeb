using ActorCluster.Core.Services;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Services;

/// <summary>The service "stock" owns a group and an activity.</summary>
public sealed class OwnershipTests
{
    private static readonly ServedName Group = new(NameKind.Group, "orders", "main");
    private static readonly ServedName Release = new(NameKind.Activity, "", "Release");

    private readonly RuleContext _context = new(new MemoryStore());

    public OwnershipTests() => Assert.Null(Try(new ClaimNames("stock", [Group, Release], [])));

    [Fact]
    public void Another_service_is_refused_all_its_names_and_learns_the_owner()
    {
        var own = new ServedName(NameKind.Workflow, "", "Mail");

        var refusal = Try(new ClaimNames("mail", [own, Release with { Name = "RELEASE" }], []));

        Assert.StartsWith("service 'mail' cannot serve activity 'RELEASE', which belongs to service 'stock'.", refusal);
        Assert.Empty(OwnersOf(own));
    }

    [Fact]
    public void A_name_is_free_in_another_topic_hub_or_kind()
    {
        Assert.Null(Try(new ClaimNames("mail", [Group with { Scope = "bills" }, Group with { Name = "Main" }], [])));
        Assert.Null(Try(new ClaimNames("mail", [Release with { Scope = "hub" }, Release with { Kind = NameKind.Workflow }], [])));
    }

    [Fact]
    public void Sharing_needs_only_the_newcomers_declaration_and_covers_only_its_names()
    {
        Agreement[] sharing = [new("stock", IsTakeover: false, ["release"])];

        Assert.NotNull(Try(new ClaimNames("mail", [Group], sharing)));
        Assert.Null(Try(new ClaimNames("mail", [Release], sharing)));
        Assert.Null(Try(new ClaimNames("stock", [Group, Release], [])));
        Assert.Contains("service 'mail'", Try(new ClaimNames("third", [Release], sharing)));
        Assert.Equal(["stock", "mail"], OwnersOf(Release));
        Assert.Contains("service 'stock'", Try(new ClaimNames("mail", [Release], [])));
    }

    [Fact]
    public void A_takeover_locks_the_old_owner_out_of_the_claimed_names()
    {
        Assert.NotNull(Try(new ClaimNames("mail", [Group], [new("other", IsTakeover: true, [])])));
        Assert.Null(Try(new ClaimNames("mail", [Group], [new("stock", IsTakeover: true, [])])));

        Assert.Contains("belongs to service 'mail'", Try(new ClaimNames("stock", [Group], [])));
        Assert.Equal(["stock"], OwnersOf(Release));
    }

    [Fact]
    public void A_release_leaves_a_shared_name_to_its_other_owner()
    {
        Assert.Null(Try(new ClaimNames("mail", [Release], [new("stock", IsTakeover: false, [])])));

        Assert.Null(Try(new ReleaseNames("stock")));

        Assert.Equal(["mail"], OwnersOf(Release));
        Assert.Single(NameOwners.All(_context.Store));
    }

    [Fact]
    public void A_space_takes_a_limited_number_of_services()
    {
        Assert.All(Enumerable.Range(0, 200), number => Assert.Null(Try(new RegisterService(new("a", $"s{number}")))));

        Assert.Contains("at most 200 services", Try(new RegisterService(new("a", "more"))));
        Assert.Null(Try(new RegisterService(new("a", "s7"))));
        Assert.Null(Try(new RegisterService(new("ab", "more"))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Without_sharing_a_name_has_one_owner_and_an_accepted_claim_need_not_be_written_again(int seed)
    {
        var random = new Random(seed);
        string[] services = ["stock", "mail", "bills"];
        ServedName[] names = [Group, Release];
        for (var step = 0; step < 200; step++)
        {
            var service = services[random.Next(3)];
            Agreement[] takeover = [new(services[random.Next(3)], IsTakeover: true, [])];
            var claim = new ClaimNames(service, random.GetItems(names, random.Next(1, 3)), takeover[..random.Next(2)]);
            if (random.Next(5) == 0)
            {
                Assert.Null(Try(new ReleaseNames(service)));
            }
            else if (Try(claim) is null)
            {
                Assert.All(claim.Served, name => Assert.Equal([service], OwnersOf(name)));
                Assert.True(claim.ChangesNothing(_context.Store));
            }
        }
    }

    private IReadOnlyList<string> OwnersOf(ServedName name) => NameOwners.Of(_context.Store, name);

    /// <returns>The rejection of the operation, as it is read from the log.</returns>
    private string? Try(ServiceOperation written)
    {
        var operation = ServiceCoding.Decode(ServiceCoding.Encode(written));
        var rejection = operation.Check(_context);
        if (rejection is null)
        {
            operation.Apply(_context);
        }

        return rejection?.Message;
    }
}

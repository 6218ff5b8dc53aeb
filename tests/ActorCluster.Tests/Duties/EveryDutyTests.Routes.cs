using ActorCluster.Routing;
using Xunit;
using static ActorCluster.Tests.Duties.RouteNode;

namespace ActorCluster.Tests.Duties;

public sealed partial class EveryDutyTests
{
    /// <summary>It reaches the named space, which refuses it: only the default space has spread topics.</summary>
    private const string Spreading = "PUT /v1/topics/{topic}/spread";

    private readonly List<string> _mistakes = [];

    [Fact]
    public void Every_declared_route_has_a_case()
    {
        string[] declared = [.. Routes.All.Select(route => route.Name)];
        string[] sampled = [.. RouteCase.All.Select(sample => sample.Name)];

        Assert.True(!declared.Except(sampled).Any(), $"routes.txt lacks:\n{string.Join('\n', declared.Except(sampled))}");
        Assert.Empty(sampled.Except(declared));
    }

    [Fact]
    public async Task A_route_acts_on_the_named_space_or_ignores_or_refuses_it_as_its_scope_says()
    {
        await using var served = await StartAsync();
        var untouched = await served.ContentAsync(null);
        await served.PrepareAsync(Named);

        foreach (var sample in RouteCase.All)
        {
            var answering = served.ReplicaOf(IsInSpace(sample) ? Named : null);
            var before = answering.Status().Last;
            var reply = await ExpectAnswerAsync(served, sample, Named);
            await answering.CatchUpAsync(Consistency.Linearizable, default);
            var isLogged = reply.Status != 0 || sample.Effect < Effect.Writes || answering.Status().Last != before;
            Expect(isLogged, sample, "an entry in the log of its scope", reply);
        }

        AssertNoMistakes();
        Assert.Equal(untouched, await served.ContentAsync(null));
    }

    [Fact]
    public async Task A_full_quota_refuses_exactly_the_routes_that_add_data_to_the_space()
    {
        await using var served = await StartAsync();
        await served.PrepareAsync(Named);
        await served.FillQuotaAsync();

        await AssertRoutesRefusedAsync(
            served, Named, sample => sample.Effect >= Effect.Data && IsInSpace(sample) && sample.Name != Spreading, "quota of 10000 bytes");
    }

    [Theory, Long]
    [InlineData(200, nameof(Effect.Bulk))]
    [InlineData(100, nameof(Effect.Data))]
    public async Task A_low_disk_refuses_the_costliest_routes_first(long freeMiB, string firstRefused)
    {
        await using var served = await StartAsync();
        await served.PrepareAsync(null);
        served.ShowDisk(freeMiB);

        await AssertRoutesRefusedAsync(served, null, sample => sample.Effect >= Enum.Parse<Effect>(firstRefused), "disk is nearly full");
    }

    [Fact]
    public async Task No_route_shows_or_changes_a_space_for_a_user_of_another_space_or_without_a_login()
    {
        await using var served = await StartAsync();
        await served.PrepareAsync(Named);
        string[] before = [await served.ContentAsync(Named), await served.ContentAsync(null)];

        foreach (var sample in RouteCase.All.Where(IsInSpace))
        {
            var stranger = await served.Calls.SendAsync(sample, "eve", Named);
            Expect(IsDenied(stranger), sample, "a denial", stranger);
            var nobody = await served.Calls.SendAsync(sample, null, Named);
            Expect(nobody.Status == 401 || nobody.Text.Contains("user name is empty"), sample, "a demand to log in", nobody);
        }

        foreach (var sample in RouteCase.All.Where(sample => !IsInSpace(sample) && sample.Needs is not ("anyone" or "any user")))
        {
            var reply = await served.Calls.SendAsync(sample, "eve", null);
            Expect(IsDenied(reply), sample, "a denial", reply);
        }

        foreach (var sample in RouteCase.All.Where(sample => sample is { Effect: Effect.Reads, Needs: "anyone" or "any user" }))
        {
            await ExpectAnswerAsync(served, sample, Named, "ann");
        }

        AssertNoMistakes();
        Assert.Equal(before, new[] { await served.ContentAsync(Named), await served.ContentAsync(null) });
    }

    [Fact]
    public async Task A_stranger_cannot_tell_a_space_from_a_missing_one_and_has_no_data_in_the_default_space()
    {
        await using var served = await StartAsync();
        foreach (var sample in RouteCase.All.Where(IsInSpace))
        {
            foreach (var user in new[] { "eve", null })
            {
                var existing = await served.Calls.SendAsync(sample, user, Named);
                var missing = await served.Calls.SendAsync(sample, user, "nowhere");
                Expect(existing == missing with { Text = missing.Text.Replace("nowhere", Named) }, sample, $"{existing}", missing);
            }

            if (ScopeOf(sample) != RouteScope.NodeUnlessNamed && sample.Needs != "anyone")
            {
                var reply = await served.Calls.SendAsync(sample, "eve", null);
                Expect(IsDenied(reply), sample, "a denial in the default space", reply);
            }
        }

        AssertNoMistakes();
    }

    [Fact]
    public async Task Leases_of_persistent_actors_stop_where_the_overdraft_ends()
    {
        using var calls = new RouteCalls($"{node.Default.Settings.Self.Client}", Routes, peer: "");
        node.ShowDisk(freeMiB: 10);
        try
        {
            var acquire = RouteCase.All.Single(sample => sample.Name == "/actorcluster.actors.Actors/Lease");
            Assert.Contains("disk is nearly full", (await calls.SendAsync(acquire, user: null, space: null)).Text);
        }
        finally
        {
            node.ShowDisk(freeMiB: 4000);
        }
    }

    /// <summary>A watch is refused in a message of its stream.</summary>
    private static bool IsDenied(Reply reply) => reply.Status is 403 or 7 || reply.Text.Contains("code = PermissionDenied");

    private async Task AssertRoutesRefusedAsync(RouteNode served, string? space, Func<RouteCase, bool> isRefused, string cause)
    {
        var before = await served.ContentAsync(space);
        foreach (var sample in RouteCase.All.Where(isRefused))
        {
            // A batch of persistent actors' writes has an outcome for each.
            var reply = await served.Calls.SendAsync(sample, Root, space);
            var isNoSpace = reply.Status is 507 or 8 || reply.Text.Contains("\"no_space\"");
            Expect(isNoSpace && reply.Text.Contains(cause), sample, $"a refusal with \"{cause}\"", reply);
        }

        var after = await served.ContentAsync(space);
        foreach (var sample in RouteCase.All.Where(sample => !isRefused(sample)))
        {
            await ExpectAnswerAsync(served, sample, space);
        }

        AssertNoMistakes();
        Assert.Equal(before, after);
    }

    private async Task<Reply> ExpectAnswerAsync(RouteNode served, RouteCase sample, string? space, string user = Root)
    {
        // A probe waits only a second for its read.
        var reply = await Eventually.GetAsync($"{sample.Way} is available", async () =>
            await served.Calls.SendAsync(sample, user, space) is var sent && sent.Status == 503 && sample.Effect == Effect.Reads
                ? null
                : sent);
        if (space is not null && (ScopeOf(sample) is RouteScope.BesideSpaces or RouteScope.RolePermissions || sample.Name == Spreading))
        {
            Expect(reply.Status is 400 or 3 && reply.Text.Contains("space"), sample, "a refusal of the space", reply);
        }
        else
        {
            Expect(reply.Status == sample.Status && reply.Text.Contains(sample.Shows), sample, $"{sample.Status} {sample.Shows}", reply);
        }

        return reply;
    }

    private void Expect(bool holds, object sample, string expected, object found)
    {
        if (!holds)
        {
            _mistakes.Add($"{(sample as RouteCase)?.Way ?? sample}: expected {expected}, but got {found}".ReplaceLineEndings(" "));
        }
    }

    private void AssertNoMistakes() => Assert.True(_mistakes.Count == 0, string.Join('\n', _mistakes));
}

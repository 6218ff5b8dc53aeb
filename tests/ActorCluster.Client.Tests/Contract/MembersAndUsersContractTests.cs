using ActorCluster.Client;
using ActorCluster.Client.Administration;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class MembersAndUsersContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task The_only_voter_leads_and_reports_its_progress(Transport transport)
    {
        var cluster = Over(transport);
        var revision = await cluster.Keys.PutAsync(Name, "");
        var status = Assert.Single(await cluster.Members.GetStatusAsync());
        Assert.Equal(("n1", MemberStanding.Leader, "n1", null), (status.Name, status.Role, status.Leader, status.Error));
        Assert.InRange(status.Revision, revision, long.MaxValue);
        Assert.Equal(status.Term, await cluster.Members.MoveLeaderAsync("n1"));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => cluster.Members.MoveLeaderAsync("n9"));
    }

    [Theory, BothTransports]
    public async Task A_learner_is_added_moved_and_removed(Transport transport)
    {
        var members = Over(transport).Members;
        string[] unused = [.. LocalCluster.FreePorts(2).Select(port => $"127.0.0.1:{port}")];
        var added = (await members.AddAsync("n2", new(Remoting: unused[0]), staysLearner: true)).Single(member => member.Name == "n2");
        Assert.Equal(new ClusterMember(added.Id, "n2", unused[0], "", IsLearner: true), added);
        Assert.Contains(await members.GetStatusAsync(), status => status is { Name: "n2", Role: MemberStanding.NotStarted });

        await members.UpdateAsync("n2", new(Client: unused[1]));
        Assert.Contains(added with { Client = unused[1] }, await members.ListAsync());
        Assert.Contains(await members.GetStatusAsync(), status => status is { Role: MemberStanding.Unreachable, Error: not null });
        await AssertRefusedAsync(ErrorCodes.Conflict, () => members.PromoteAsync("n2"));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => members.MoveLeaderAsync("n2"));
        Assert.Equal("n1", Assert.Single(await members.RemoveAsync("n2")).Name);
    }

    [Theory, BothTransports]
    public async Task Users_get_and_lose_roles_and_roles_their_permissions(Transport transport)
    {
        var auth = Over(transport).Auth;
        var before = await auth.GetStatusAsync();
        await auth.AddUserAsync(Name, "first");
        await auth.ChangePasswordAsync(Name, "second");
        await auth.AddRoleAsync(Name);
        await auth.GrantRoleAsync(Name, Name);
        await auth.GrantPermissionAsync(Name, RolePermission.ForPrefix(PermittedAccess.Write, "a/"));
        Assert.Equal([new RolePermission(PermittedAccess.Write, "a/", "a0")], await auth.GetPermissionsAsync(Name));
        Assert.Equal([Name], await auth.GetRolesAsync(Name));
        Assert.Contains(Name, (await auth.ListUsersAsync()).Intersect(await auth.ListRolesAsync()));
        Assert.True((await auth.GetStatusAsync()).Revision > before.Revision);
        await AssertRefusedAsync(ErrorCodes.Conflict, () => auth.AddUserAsync(Name, password: null));

        await auth.RevokePermissionAsync(Name, "a/", "a0");
        await auth.RevokeRoleAsync(Name, Name);
        Assert.Empty(await auth.GetPermissionsAsync(Name));
        Assert.Empty(await auth.GetRolesAsync(Name));
        await auth.DeleteUserAsync(Name);
        await auth.DeleteRoleAsync(Name);
        Assert.DoesNotContain(Name, (await auth.ListUsersAsync()).Concat(await auth.ListRolesAsync()));
    }
}

using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Hocon;
using ActorCluster.Oidc;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

public sealed class ClaimMappingTests
{
    [Theory]
    [InlineData("roles", "{'roles':['a','Order Desk']}", "Order Desk,a")] // Entra ID
    [InlineData("scp", "{'scp':'a b'}", "a,b")]
    [InlineData("realm_access.roles", "{'realm_access':{'roles':['a']}}", "a")] // Keycloak
    [InlineData("resource_access.shop.api.roles", "{'resource_access':{'shop.api':{'roles':['a']},'shop':{'roles':['b']}}}", "a")]
    [InlineData("https://example.com/roles", "{'https://example.com/roles':['a']}", "a")] // Auth0
    [InlineData("roles", "{'roles':[7,true,null,{},'']}", "7,true")]
    [InlineData("roles.inner", "{'roles':'a'}", "")]
    [InlineData("roles", "{'roles':['root','+space-admin/acme','+default-space/acme']}", "")]
    public void A_claims_values_become_roles_but_never_built_in_ones(string claim, string payload, string roles) => Assert.Equal(
        roles, string.Join(',', ClaimsOf(payload).RolesBy([new(claim, null, ["{value}"], null)]).Order(StringComparer.Ordinal)));

    [Fact]
    public void A_mapping_needs_its_exact_value()
    {
        ClaimMapping[] mappings = [new("groups", "ops", ["root"], null)];
        Assert.Equal(["root"], ClaimsOf("{'groups':['dev','ops']}").RolesBy(mappings));
        Assert.Empty(ClaimsOf("{'groups':['Ops','dev ops'],'sub':'ops'}").RolesBy(mappings));
    }

    [Theory]
    [InlineData("{'tenant':['a','b']}")]
    [InlineData("{'tenant':'a/b'}")]
    public void An_ambiguous_or_invalid_default_space_is_refused(string payload) =>
        Assert.Throws<AccessRefusedException>(() => ClaimsOf(payload).RolesBy([new("tenant", null, [], "{value}")]));

    [Fact]
    public void A_stored_owner_has_only_its_roles_whatever_the_names_contain()
    {
        const string role = "a,root %2C with roles root";
        var state = AuthRules.Apply(AuthState.Empty, new AuthOperation.AddRole(role));
        var login = Login.OfProvider("ann with roles root,", [role, "missing"], DateTimeOffset.MaxValue);
        Assert.Equal(role, Assert.Single(OwnerRights.AccountOf(state, OwnerRights.OwnerOf(login, state))!.Roles));
    }

    [Fact]
    public void Unsafe_settings_are_refused_together()
    {
        var config = HoconFile.Parse(ServedNode.Member("n1") + """
            actorcluster.auth.oidc { issuer = "http://login.example.com", mappings.all { claim = groups, roles = [root] } }
            """);
        var message = Assert.Throws<SettingsException>(() => NodeSettings.Read(config, new Core.NodeId("n1"))).Message;
        Assert.All(["oidc.issuer", "oidc.audience", "oidc.mappings.all.value"], key => Assert.Contains(key, message));
    }

    private static TokenClaims ClaimsOf(string payload) => new(JsonElement.Parse(payload.Replace('\'', '"')));
}

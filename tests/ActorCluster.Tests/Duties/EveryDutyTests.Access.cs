using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Tests.Duties;

public sealed partial class EveryDutyTests
{
    /// <summary>The names and values that the given samples store in the default space, in quotes.</summary>
    private const string StoredNames = """['"](topic|group|dead|idle|order|service|table|name|kept|ticks)['"]""";

    /// <summary>The rule of each route is its line in routes.txt, without which another test fails.</summary>
    [Fact]
    public async Task Each_route_treats_a_caller_without_a_login_and_a_restricted_user_as_its_rule_says()
    {
        await using var served = await RouteNode.StartAsync();
        await served.PrepareAsync(null);
        await served.RequireAsync("POST /v1/breakers/{name}/isolate");
        await served.RequireAsync("PUT /v1/services/{service}/contract", "{version:1,history:'kept'}");
        await served.RequireAsync("/etcdserverpb.Auth/UserAdd", "{name:'bob',password:'pw'}");
        await served.RequireAsync("/etcdserverpb.Auth/RoleAdd", "{name:'bob'}");
        await served.RequireAsync("/etcdserverpb.Auth/UserGrantRole", "{user:'bob',role:'bob'}");
        await served.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", "{name:'bob',perm:{permType:'READWRITE',key:<bobs>}}");
        var seenByRoot = await served.RequireAsync("GET /ui/api/overview") + await served.RequireAsync("GET /v1/services");
        Assert.Contains("breaker of name", seenByRoot);
        Assert.Contains("\"service\"", seenByRoot);

        foreach (var sample in RouteCase.All)
        {
            var anonymous = await served.Calls.SendAsync(sample, user: null, space: null);
            var asksForLogin = anonymous.Status == 401 || anonymous.Text.Contains("user name is empty");
            Expect(asksForLogin == (sample.Needs != "anyone"), sample, $"a response for {sample.Needs}", anonymous);
            if (sample.Needs is not ("anyone" or "any user"))
            {
                // An instance that does not exist has no name whose permission could decide.
                var refused = await served.Calls.SendAsync(sample, "bob", space: null);
                Expect(IsDenied(refused) || refused.Status is 404 or 5, sample, "a denial", refused);
            }
            else if (sample.Effect == Effect.Reads && !IsDocument(sample))
            {
                var shown = await served.Calls.SendAsync(sample, "bob", space: null);
                Expect(!RevealsData(shown) || IsDenied(shown), sample, "none of the others' data", shown);
                Expect(!RevealsData(anonymous), sample, "no data without a login", anonymous);
            }
        }

        AssertNoMistakes();

        static bool IsDocument(RouteCase sample) => sample.Name is "GET /v1/openapi.json" or "GET /v1/schemas/saga.json"
            or "GET /" or "GET /ui" or "GET /ui/files/{file}";

        // A quoted word before a colon is a field of the response.
        static bool RevealsData(Reply reply) => Regex.IsMatch(reply.Text, $@"{StoredNames}(?!\s*:)|[Bb]reaker (of )?name");
    }
}

using System.Net;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Workflows;
using ActorCluster.Hosting;
using ActorCluster.Keys;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Tests.Duties;
using ActorCluster.Workflows;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>Tries each method and route without credentials, with all permissions but one that it needs, and with just those.</summary>
public sealed class AccessTableTests(GuardedNode guarded) : IClassFixture<GuardedNode>
{
    /// <summary>These show the items that the caller may read, and refuse only one who may read none.</summary>
    private static readonly string[] FilteredLists = ["GET /v1/topics", "GET /v1/schedules", "GET /ui/api/topics", "GET /ui/api/keys"];

    private readonly ClusterNode _node = guarded.Node;
    private readonly RouteTable _routes = new(FeatureList.All);

    private enum Outcome
    {
        NoLogin,
        Denied,
        Admitted,
    }

    public static IEnumerable<object[]> Cases => AccessCase.All.Select(one => new object[] { one.Way, one.Needs, one.Body });

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_request_needs_exactly_its_permissions(string way, string needs, string body)
    {
        await PrepareKeysAsync();
        foreach (var (user, expected) in await CallersAsync(needs, isFiltered: FilteredLists.Contains(way.Split('?')[0])))
        {
            foreach (var (entrance, send) in Entrances(way, RouteCase.ToJson(body, _ => "1")))
            {
                var outcome = await send(user is null ? null : _node.TokenOf(user));
                if (!_node.Replica.View.Auth.Current.State.IsEnabled)
                {
                    await _node.EnableAuthAsync();
                }

                Assert.Equal((entrance, expected), (entrance, outcome));
            }
        }
    }

    private async Task<List<(string? User, Outcome Expected)>> CallersAsync(string needs, bool isFiltered)
    {
        List<(string?, Outcome)> callers = [(null, needs == AccessCase.Anyone ? Outcome.Admitted : Outcome.NoLogin)];
        if (needs == AccessCase.Root)
        {
            callers.Add((await _node.AddUserAsync(null, TestUsers.Permission("readwrite *")), Outcome.Denied));
        }
        else
        {
            var needed = needs is AccessCase.Anyone or AccessCase.AnyUser ? [] : needs.Split(", ").Select(TestUsers.Permission).ToList();
            var lacking = needed.SelectMany(each => isFiltered && !each.Keys.IsSingle ? [AllButReading(each)] : AllButOneKeyOf(each));
            foreach (var permissions in lacking)
            {
                callers.Add((await _node.AddUserAsync(null, permissions), Outcome.Denied));
            }

            callers.Add((await _node.AddUserAsync(null, needed), Outcome.Admitted));
        }

        return [.. callers, ("root", Outcome.Admitted)];
    }

    private static KeyPermission[] AllButReading(KeyPermission prefix)
    {
        var first = prefix.Keys.Key.ToArray();
        byte[] end = [.. first[..^1], (byte)(first[^1] + 1)];
        return
        [
            new(KeyAccess.ReadWrite, new KeyRange(new byte[1], first)),
            new(KeyAccess.Write, prefix.Keys),
            new(KeyAccess.ReadWrite, KeyRange.From(end)),
        ];
    }

    /// <summary>Sets of permissions that lack only reading, or only writing, one key.</summary>
    private static IEnumerable<KeyPermission[]> AllButOneKeyOf(KeyPermission needed)
    {
        byte[] key = needed.Keys.IsSingle ? needed.Keys.Key.ToArray() : [.. needed.Keys.Key.Span, .. "middle"u8];

        // A key under "+queries/" opens one table, which is enough for a query to be admitted.
        byte[] next = key.AsSpan().SequenceEqual("+queries"u8) ? [.. "+queries0"u8] : [.. key, 0];
        return new[] { KeyAccess.Read, KeyAccess.Write }.Where(left => left != needed.Access).Select(left => new KeyPermission[]
        {
            new(KeyAccess.ReadWrite, new KeyRange(new byte[1], key)),
            new(left, KeyRange.Single(key)),
            new(KeyAccess.ReadWrite, KeyRange.From(next)),
        });
    }

    private IEnumerable<(string Name, Func<string?, Task<Outcome>> Send)> Entrances(string way, string json)
    {
        if (way.Split(' ', 2) is [var method, var route])
        {
            string[] bases = route is "/health" or "/version" ? [guarded.Client] : [guarded.Client, guarded.Http, guarded.Mapped];
            foreach (var url in bases.Select(address => address + route.Replace("{", "").Replace("}", "")))
            {
                yield return (url, token => OverHttpAsync(method, url, json, token));
            }

            yield break;
        }

        var declared = _routes.Methods[way];
        var request = JsonParser.Default.Parse(json, declared.Request);
        yield return ("gRPC", async token => OutcomeOf(await guarded.CallAsync(way, request, token)));
        foreach (var path in declared.GatewayPaths)
        {
            yield return (path, token => OverGatewayAsync(path, json, token));
        }
    }

    private async Task<Outcome> OverHttpAsync(string method, string url, string json, string? token)
    {
        using var response = await guarded.SendAsync(method, url, json, ("Authorization", token is null ? null : $"Bearer {token}"));
        Assert.True((int)response.StatusCode < 500, $"{url}: {response.StatusCode}");
        return response.StatusCode switch
        {
            HttpStatusCode.Unauthorized => Outcome.NoLogin,
            HttpStatusCode.Forbidden => Outcome.Denied,
            _ => Outcome.Admitted,
        };
    }

    private async Task<Outcome> OverGatewayAsync(string path, string json, string? token)
    {
        using var response = await guarded.SendAsync("POST", $"{guarded.Client}/v3/{path}", json, ("Authorization", token));
        return OutcomeOf(await GuardedNode.BeginningAsync(response));
    }

    private static Outcome OutcomeOf(string answer)
    {
        Assert.DoesNotMatch("^$|invalid auth token|failed to answer|no leader", answer);
        return answer.Contains("etcdserver: user name is empty") ? Outcome.NoLogin
            : answer.Contains("etcdserver: permission denied") ? Outcome.Denied
            : Outcome.Admitted;
    }

    private async Task PrepareKeysAsync()
    {
        if (_node.Replica.Leases.Ids().Contains(7))
        {
            await _node.Replica.Leases.RevokeAsync(7, default);
        }

        await _node.Replica.Leases.GrantAsync(7, 600, default);
        var leased = new Operation { Put = new PutRequest { Key = ByteString.CopyFromUtf8("leased"), Lease = 7 } };
        var leader = new Operation { Put = new PutRequest { Key = ByteString.CopyFromUtf8("e/1") } };
        (await _node.ExecuteAsync(CommandBytes.Of(leased, leader), default)).EnsureSuccess();
        await _node.Replica.WorkflowService.ExecuteAsync(
            new StartWorkflow("id", "order", null) { Replaces = WorkflowStatuses.All }, default);
        await _node.Replica.WorkflowService.ExecuteAsync(new TerminateWorkflow("id", null), default);
    }
}

using System.Net;
using System.Text;
using ActorCluster.Access;
using ActorCluster.Auth.Wire;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using dotnet_etcd;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;
using Rpc = Etcdserverpb;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class GuardsTests(GuardedNode guarded) : IClassFixture<GuardedNode>
{
    private readonly ClusterNode _node = guarded.Node;

    [Fact]
    public async Task Dotnet_etcd_logs_in_and_sees_only_its_own_keys_user_and_role()
    {
        var user = await _node.AddUserAsync(null, TestUsers.Permission("readwrite app/*"));
        using var client = new EtcdClient(
            guarded.Client, user, TestUsers.Password, configureChannelOptions: grpc => grpc.Credentials = ChannelCredentials.Insecure);

        await client.PutAsync("app/a", "1");

        Assert.Equal("1", await client.GetValAsync("app/a"));
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => client.GetRangeAsync("app"))).StatusCode);
        Assert.Equal([user], (await client.UserGetAsync(new() { Name = user })).Roles);
        Assert.Equal("app0", (await client.RoleGetAsync(new() { Role = user })).Perm.Single().RangeEnd.ToStringUtf8());
    }

    [Fact]
    public async Task The_client_library_tells_a_missing_login_from_a_missing_permission()
    {
        var user = await _node.AddUserAsync(null, TestUsers.Permission("write own"));
        using var known = TestUsers.ClientOf(guarded.Client, user);
        await known.Keys.PutAsync("own", "1");
        await RefusedAsync(user, ErrorCodes.PermissionDenied);
        await RefusedAsync(null, ErrorCodes.Unauthenticated);
        await RefusedAsync("nobody", ErrorCodes.Unauthenticated);

        var change = new AuthUserChangePasswordRequest { Name = user, Password = "new" };
        await guarded.CallAsync("/etcdserverpb.Auth/UserChangePassword", change, _node.TokenOf("root"));
        await RefusedAsync(user, ErrorCodes.Unauthenticated);

        async Task RefusedAsync(string? name, string code)
        {
            using var client = TestUsers.ClientOf(guarded.Client, name);
            Assert.Equal(code, (await Assert.ThrowsAsync<ActorClusterException>(() => client.Keys.PutAsync("other", "1"))).Code);
            Assert.Equal(code, (await Assert.ThrowsAsync<ActorClusterException>(() => client.QueryAsync("select 1"))).Code);
        }
    }

    [Fact]
    public async Task Only_root_sees_why_a_breaker_is_open_and_where_a_web_hook_leads()
    {
        var monitor = await _node.AddUserAsync(null, TestUsers.Permission("read +topics/t"), TestUsers.Permission("read +metrics"));
        var (root, user) = (_node.TokenOf("root"), _node.TokenOf(monitor));
        await AskAsync("PUT", "/v1/topics/t/groups/g", root, $$$"""{"webhook": {"url": "{{{guarded.Http}}}/private", "secret": "s"}}""");
        for (var i = 0; i < _node.Settings.Breakers.Default.MaxFailures; i++)
        {
            await Assert.ThrowsAsync<IOException>(() => _node.Breakers.CallAsync<int>("b", _ => throw new IOException("private"), default));
        }

        await _node.Topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray())])]);
        await foreach (var each in _node.Api.Topics.ReceiveAsync("t", "refusing").Take(1))
        {
            await each.RefuseAsync("private");
        }

        await Eventually.HoldsAsync("it opens", async () => (await AskAsync("GET", "/status", user)).Contains("b is open"));
        Assert.DoesNotContain("private", await AskAsync("POST", "/v3/maintenance/status", null));
        foreach (var path in new[] { "/status", "/v1/breakers", "/ui/api/overview", "/v1/topics/t/groups", "/v1/topics/t/groups/g" })
        {
            await Eventually.HoldsAsync($"root sees {path}", async () => (await AskAsync("GET", path, root)).Contains("private"));
            Assert.DoesNotContain("private", await AskAsync("GET", path, user));
        }

        async Task<string> AskAsync(string method, string path, string? token, string body = "")
        {
            using var answer = await guarded.SendAsync(method, guarded.Http + path, body, ("token", token));
            return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task An_unknown_method_is_unimplemented_for_every_caller()
    {
        var tenant = await guarded.Node.AddUserAsync(null, TestUsers.Permission("read +spaces/acme/*"));
        foreach (var token in new[] { null, "invalid", guarded.Node.TokenOf(tenant), guarded.Node.TokenOf("root") })
        {
            Assert.StartsWith("12 ", await guarded.CallAsync("/etcdserverpb.KV/Later", new Google.Protobuf.WellKnownTypes.Empty(), token));
        }
    }

    [Fact]
    public async Task A_user_of_one_definition_learns_that_a_saga_is_missing_and_may_send_empty_and_unknown_fields()
    {
        var token = _node.TokenOf(await _node.AddUserAsync(null, TestUsers.Permission("readwrite +sagas/order")));
        using var missing = await guarded.SendAsync("GET", guarded.Http + "/v1/sagas/none", "", ("token", token));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
        const string Start = """{"id":"with-nulls","definition":"order","like":null,"note":"x"}""";
        using var started = await guarded.SendAsync("POST", guarded.Http + "/v1/sagas", Start, ("token", token));
        Assert.NotEqual(HttpStatusCode.Forbidden, started.StatusCode);
    }

    [Fact]
    public async Task Logins_stay_off_while_no_root_could_log_in()
    {
        await using var served = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        await served.Node.ChangeAsync(new() { Kind = Kind.AddUser, User = "root" });
        await served.Node.ChangeAsync(new() { Kind = Kind.GrantRole, User = "root", Role = "root" });
        using var channel = GrpcChannel.ForAddress($"http://{served.Client}");
        var auth = new Rpc.Auth.AuthClient(channel);

        var change = await Assert.ThrowsAsync<RpcException>(
            async () => await auth.UserChangePasswordAsync(new() { Name = "root", Password = "new" }));
        Assert.Contains("was added without a password", change.Status.Detail);
        var enable = await Assert.ThrowsAsync<RpcException>(async () => await auth.AuthEnableAsync(new()));
        Assert.Contains("could log in", enable.Status.Detail);
        Assert.False(served.Node.Replica.View.Auth.Current.State.IsEnabled);
    }

    [Fact]
    public async Task The_last_root_with_a_password_stays()
    {
        await using var served = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        await served.Node.ChangeAsync(new() { Kind = Kind.AddUser, User = "root" });
        await served.Node.ChangeAsync(new() { Kind = Kind.GrantRole, User = "root", Role = "root" });
        await served.Node.AddUserAsync("ann");
        await served.Node.ChangeAsync(new() { Kind = Kind.GrantRole, User = "ann", Role = "root" });
        await served.Node.EnableAuthAsync();

        foreach (var change in new[] { "user delete ann", "user revoke-role ann root" })
        {
            var command = Server.Nodes.OwnProcess.Command([.. change.Split(' '), "--user", "ann", "-e", served.Client]);
            command.Environment[Credentials.PasswordVariable] = TestUsers.Password;
            Assert.Contains("could log in", (await Tool.RunAsync(command)).Error);
        }
    }

    [Fact]
    public async Task A_wrong_password_that_is_sent_again_does_not_wait_for_bcrypt()
    {
        var passwords = new Passwords(cost: 4);
        var logins = new Logins(passwords, new Tokens(TimeSpan.FromMinutes(1), TimeProvider.System));
        var state = guarded.Node.Replica.View.Auth.Current.State;
        await Assert.ThrowsAsync<AccessRefusedException>(async () => await logins.ByPasswordAsync("root", "old", state, default));

        // Waiting for a turn would end with the canceled token.
        await Assert.ThrowsAsync<AccessRefusedException>(async () => await logins.ByPasswordAsync("root", "old", state, new(true)));
        Assert.Equal("root", (await logins.ByPasswordAsync("root", TestUsers.Password, state, default)).User);
    }

    [Fact]
    public async Task The_time_that_a_caller_has_asked_to_wait_is_no_latency()
    {
        await using var served = await ServedNode.AloneAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 1 });
        foreach (var route in new[] { "groups/a/receive", "groups/b/fetch" })
        {
            using var body = new StringContent("""{"member":"m","waitMs":1}""");
            (await http.PostAsync($"http://{served.Http}/v1/topics/t/{route}", body)).EnsureSuccessStatusCode();
        }

        await http.GetAsync($"http://{served.Http}/v1/sagas/none?wait=1ms");
        var metrics = (await http.GetStringAsync($"http://{served.Http}/metrics")).Split('\n');
        var counts = metrics.Where(line => line.Contains("request_duration_seconds_count") && line.Contains("\"http\"")).ToList();
        Assert.NotEmpty(counts);
        Assert.All(counts, line => Assert.EndsWith(" 0", line));
    }

    [Fact]
    public async Task Passwords_may_come_hashed_and_are_never_cut_short_or_guessed_empty()
    {
        var longest = new string('x', 72);
        var hashed = Convert.ToBase64String(Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(longest, 4)));
        await AddAsync(new() { Name = "hashed", HashedPassword = hashed });
        await AddAsync(new() { Name = "none", Options = new() { NoPassword = true } });

        Assert.Contains("exceeds 72 bytes", await AddAsync(new() { Name = "long", Password = longest + "y" }));
        Assert.Contains("bcrypt hash", await AddAsync(new() { Name = "odd", HashedPassword = "abcd" }));
        Assert.StartsWith("\0", await LogInAsync("hashed", longest), StringComparison.Ordinal);
        foreach (var (user, password) in new[] { ("hashed", longest + "y"), ("hashed", ""), ("none", ""), ("none", "none") })
        {
            Assert.Equal($"3 {GrpcException.WrongPasswordText}", await LogInAsync(user, password));
        }

        Task<string> AddAsync(AuthUserAddRequest user) => guarded.CallAsync("/etcdserverpb.Auth/UserAdd", user, _node.TokenOf("root"));

        Task<string> LogInAsync(string user, string password) =>
            guarded.CallAsync("/etcdserverpb.Auth/Authenticate", new AuthenticateRequest { Name = user, Password = password }, "stale");
    }

    [Fact]
    public async Task A_watch_outlives_a_refused_one_and_changes_of_others_but_not_its_permission()
    {
        var user = await _node.AddUserAsync(null, TestUsers.Permission("read w"));
        using var root = TestUsers.ClientOf(guarded.Client, "root");
        using var channel = GrpcChannel.ForAddress(guarded.Client);
        using var stream = new Rpc.Watch.WatchClient(channel).Watch([new("token", _node.TokenOf(user))]);

        Assert.False((await CreateAsync(stream, "w")).Canceled);
        var refused = await CreateAsync(stream, "x");
        Assert.Equal("rpc error: code = PermissionDenied desc = etcdserver: permission denied", refused.CancelReason);
        await _node.AddUserAsync(null);
        await root.Keys.PutAsync("w", "1");
        Assert.Single((await NextAsync(stream)).Events);

        await _node.ChangeAsync(new() { Kind = Kind.DeleteRole, Role = user });
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => NextAsync(stream))).StatusCode);
    }

    [Fact]
    public async Task A_backup_ends_when_its_user_is_no_longer_root()
    {
        await using var served = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        await Task.WhenAll(Enumerable.Range(0, 30).Select(key => served.Node.Keys.PutAsync($"{key}", new string('x', 1 << 20))));
        await served.Node.AddUserAsync("ann");
        await served.Node.ChangeAsync(new() { Kind = Kind.GrantRole, User = "ann", Role = "root" });
        await served.Node.EnableAuthAsync();
        using var channel = GrpcChannel.ForAddress($"http://{served.Client}");
        using var backup = new Rpc.Maintenance.MaintenanceClient(channel).Snapshot(new(), [new("token", served.Node.TokenOf("ann"))]);
        await backup.ResponseStream.MoveNext();

        await served.Node.ChangeAsync(new() { Kind = Kind.RevokeRole, User = "ann", Role = "root" });

        var end = await Assert.ThrowsAsync<RpcException>(async () => await backup.ResponseStream.ReadAllAsync().CountAsync());
        Assert.Equal(StatusCode.PermissionDenied, end.StatusCode);
    }

    [Fact]
    public async Task Streams_from_before_end_when_authentication_is_switched_on()
    {
        await _node.ChangeAsync(new() { Kind = Kind.Disable });
        using var events = await guarded.SendAsync("GET", $"{guarded.Http}/v1/topics/t/events", "");
        using var channel = GrpcChannel.ForAddress(guarded.Client);
        using var stream = new Rpc.Watch.WatchClient(channel).Watch();
        var created = await CreateAsync(stream, "w");

        await _node.EnableAuthAsync();

        Assert.False(created.Canceled);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => NextAsync(stream))).StatusCode);
        Assert.EndsWith(": the caller's permissions changed\n\n", await events.Content.ReadAsStringAsync().WaitAsync(ServedNode.Patience));
    }

    [Fact]
    public async Task A_waiting_member_is_cut_off_when_authentication_is_switched_on()
    {
        await _node.ChangeAsync(new() { Kind = Kind.Disable });
        var waiting = guarded.SendAsync(
            "POST", $"{guarded.Http}/v1/topics/waited/groups/g/receive", """{"member": "m", "waitMs": 20000}""");
        await Eventually.HoldsAsync("it has joined", async () => await _node.Topics.ListGroupsAsync("waited") is [{ Members.Count: 1 }]);
        await AssertEndsWithAuthenticationAsync(waiting);
    }

    [Fact]
    public async Task A_wait_for_a_saga_is_cut_off_when_authentication_is_switched_on()
    {
        const string Start = """{"id": "awaited", "definition": {"name": "awaited", "steps": [{"name": "wait", "signal": "go"}]}}""";
        await _node.ChangeAsync(new() { Kind = Kind.Disable });
        var waiting = guarded.SendAsync("POST", $"{guarded.Http}/v1/sagas?wait=20s", Start);
        await Eventually.HoldsAsync("it has begun", async () => await _node.Sagas.FindAsync("awaited", Consistency.Local) is not null);
        await AssertEndsWithAuthenticationAsync(waiting);
    }

    [Fact]
    public async Task A_command_is_executed_after_its_check_has_read_it()
    {
        var token = _node.TokenOf(await _node.AddUserAsync(null, TestUsers.Permission("write k")));
        var body = "\uFEFF" + """{"operations":[{"put":{"key":"aw=="}}]}""";

        using var response = await guarded.SendAsync("POST", $"{guarded.Mapped}/v1/commands", body, ("token", token));

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Theory]
    [InlineData("/etcdserverpb.Auth/UserList", "APPLICATION/GRPC")]
    [InlineData("/etcdserverpb.auth/userlist", "APPLICATION/GRPC")]
    [InlineData("/etcdserverpb.auth/userlist", "application/grpc")]
    [InlineData("/etcdserverpb.Auth/UserList/", "Application/Grpc+proto")]
    [InlineData("/V1/Commands/", "text/plain")]
    [InlineData("/v1/commands", "application/grpc")]
    public async Task Other_spellings_of_a_request_need_a_login_too_or_are_not_served(string path, string contentType) =>
        Assert.Matches(
            "user name is empty|unauthenticated|^12 .* is not served$",
            await guarded.CallAsync(path, new AuthUserListRequest(), null, contentType));

    [Fact]
    public async Task One_of_two_roots_with_a_password_stays_if_both_are_deleted_at_once()
    {
        await using var served = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        await served.Node.ChangeAsync(new() { Kind = Kind.AddUser, User = "root" });
        string[] users = [await served.Node.AddUserAsync("ann"), await served.Node.AddUserAsync("bob")];
        foreach (var user in users.Append("root"))
        {
            await served.Node.ChangeAsync(new() { Kind = Kind.GrantRole, User = user, Role = "root" });
        }

        await served.Node.EnableAuthAsync();
        using var channel = GrpcChannel.ForAddress($"http://{served.Client}");
        var auth = new Rpc.Auth.AuthClient(channel);

        await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(users.Select(
            user => auth.UserDeleteAsync(new() { Name = user }, new Metadata { { "token", served.Node.TokenOf(user) } }).ResponseAsync)));

        Assert.Single(users, served.Node.Replica.View.Auth.Current.State.Users.ContainsKey);
    }

    [Theory]
    [InlineData("cross-site", "https://other.example", true)]
    [InlineData("same-site", "http://127.0.0.1:1", true)]
    [InlineData("cross-site", null, true)]
    [InlineData(null, "https://other.example", true)]
    [InlineData(null, "null", true)]
    [InlineData("same-origin", "https://proxy.example", false)]
    [InlineData("cross-site", "https://shop.example", false)]
    [InlineData(null, "own", false)]
    [InlineData(null, null, false)]
    public async Task A_page_of_another_origin_may_read_but_not_change(string? site, string? origin, bool isRefused)
    {
        foreach (var url in new[] { $"{guarded.Http}/v1/commands", $"{guarded.Mapped}/v1/commands", $"{guarded.Client}/v3/kv/put" })
        {
            var from = origin == "own" ? new Uri(url).GetLeftPart(UriPartial.Authority) : origin;
            (string, string?)[] headers = [("Sec-Fetch-Site", site), ("Origin", from), ("token", _node.TokenOf("root"))];
            using var change = await guarded.SendAsync("POST", url, "{}", headers);
            using var read = await guarded.SendAsync("GET", $"{guarded.Http}/status", "", headers);

            Assert.Equal(isRefused ? HttpStatusCode.Forbidden : HttpStatusCode.BadRequest, change.StatusCode);
            Assert.Equal(isRefused && url.Contains("/v3/"), (await change.Content.ReadAsStringAsync()).Contains("\"code\":7"));
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        }
    }

    private static async Task<Rpc.WatchResponse> CreateAsync(
        AsyncDuplexStreamingCall<Rpc.WatchRequest, Rpc.WatchResponse> stream, string key)
    {
        await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8(key) } });
        return await NextAsync(stream);
    }

    private static async Task<Rpc.WatchResponse> NextAsync(AsyncDuplexStreamingCall<Rpc.WatchRequest, Rpc.WatchResponse> stream)
    {
        Assert.True(await stream.ResponseStream.MoveNext().WaitAsync(ServedNode.Patience));
        return stream.ResponseStream.Current;
    }

    private async Task AssertEndsWithAuthenticationAsync(Task<HttpResponseMessage> waiting)
    {
        await _node.EnableAuthAsync();
        using var answer = await waiting;
        Assert.Equal(HttpStatusCode.GatewayTimeout, answer.StatusCode);
        Assert.Contains("permissions", await answer.Content.ReadAsStringAsync());
    }
}

using ActorCluster.Access;
using ActorCluster.Hocon;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Oidc;
using ActorCluster.Settings;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

/// <summary>The reported shapes and rules of well-known providers.</summary>
public sealed class CommonProvidersTests(MockProvider provider) : IClassFixture<MockProvider>, IDisposable
{
    private const string Cognito = "{'sub':'a1','client_id':'cluster','token_use':'access','username':'ann'}";

    private readonly HttpClient _http = ProviderMetadata.NewClient(provider.Issuer);
    private readonly WarningList _log = new();

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData("", "{'aud':'cluster','sub':'Xq3','name':'Ann Lee','preferred_username':'ann@x.test'}", "Xq3", "ann@x.test")] // Entra ID
    [InlineData("", "{'aud':['cluster','account'],'sub':'f1','preferred_username':'zoë'}", "f1", "zoë")] // Keycloak
    [InlineData("", "{'aud':['cluster','userinfo'],'sub':'auth0|a'}", "auth0|a", "")] // Auth0
    [InlineData("", "{'aud':'cluster','sub':'ann@x.test','cid':'page'}", "ann@x.test", "")] // Okta
    [InlineData("", "{'aud':'cluster','client_id':'checkout'}", "checkout", "")] // Duende, for a service
    [InlineData("", Cognito, "a1", "ann")]
    [InlineData("user-claim = email", "{'aud':'cluster','sub':'a1','email':'ann@x.test'}", "ann@x.test", "")]
    [InlineData("user-claim = email", "{'aud':'cluster','sub':'a1','client_id':'checkout'}", "a1", "")]
    [InlineData("name-claims = nick", "{'aud':'cluster','sub':'a1','email':'ann@x.test','nick':'Ann'}", "a1", "Ann")]
    [InlineData("audience-claim = azp", "{'aud':'account','azp':'cluster','sub':'a1'}", "a1", "")]
    public async Task A_token_names_its_caller(string settings, string claims, string user, string name)
    {
        var login = await TokensWith(settings).CheckAsync(provider.Sign(claims), default);

        Assert.Equal(($"oidc:{user}", name), (login.User, login.Name));
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData("", "{'aud':['mail','files'],'sub':'a1'}", "aud is 'mail', 'files'")]
    [InlineData("", "{'aud':'mail','client_id':'cluster','token_use':'access','sub':'a1'}", "aud is 'mail'")]
    [InlineData("", "{'aud':[],'client_id':'cluster','token_use':'access','sub':'a1'}", "aud is missing")]
    [InlineData("", "{'client_id':'cluster','sub':'a1'}", "aud is missing")]
    [InlineData("", "{'client_id':'mail','token_use':'access','sub':'a1'}", "client_id is 'mail'")]
    [InlineData("", "{'token_use':'access','sub':'a1'}", "client_id is missing")]
    [InlineData("audience-claim = aud", Cognito, "aud is missing")]
    [InlineData("audience-claim = azp", "{'aud':'cluster','azp':'mail','sub':'a1'}", "azp is 'mail'")]
    public async Task A_token_for_another_audience_is_refused_and_the_log_has_both_values(string settings, string claims, string found)
    {
        Assert.Contains("another audience", await RefusalAsync(TokensWith(settings), claims));
        Assert.EndsWith($"its claim {found}, but auth.oidc.audience is 'cluster'", Assert.Single(_log.Lines));
    }

    [Fact]
    public async Task Only_the_log_names_both_issuers_and_a_flood_adds_few_lines()
    {
        var tokens = TokensWith("");
        for (var i = 0; i < 2 * MismatchLog.MaxLinesPerMinute; i++)
        {
            Assert.DoesNotContain(provider.Issuer, await RefusalAsync(tokens, $"{{'iss':'other\\n{i}','aud':'cluster','sub':'a1'}}"));
        }

        Assert.EndsWith($@"its claim iss is 'other\n0', but auth.oidc.issuer is '{provider.Issuer}'", _log.Lines[0]);
        Assert.Equal(MismatchLog.MaxLinesPerMinute, _log.Lines.Count);
    }

    [Theory]
    [InlineData("{'aud':'cluster','email':'ann@x.test'}", "has no name in the claim 'sub'")]
    [InlineData("{'aud':'cluster','sub':['a','b'],'client_id':'checkout'}", "is not a valid JWT")]
    public async Task A_token_without_one_caller_is_refused(string claims, string cause) =>
        Assert.Contains(cause, await RefusalAsync(TokensWith(""), claims));

    [Theory]
    [InlineData("okta", "made-up")]
    [InlineData("okta", null)]
    [InlineData("entra", "made-up")]
    [InlineData("partly-granted", "made-up")]
    public async Task The_dashboard_renews_its_token(string rule, string? secret) =>
        Assert.NotNull((await FlowWith(secret).RenewAsync(rule, default)).AccessToken);

    [Theory]
    [InlineData("made-up")]
    [InlineData(null)]
    public async Task The_dashboard_names_its_client_once_when_it_redeems_a_code(string? secret) =>
        Assert.NotNull((await FlowWith(secret).RedeemAsync("okta", "verifier", "http://127.0.0.1/ui", default)).AccessToken);

    [Fact]
    public async Task A_node_takes_tokens_without_auth_enable_and_records_the_name_beside_the_subject()
    {
        await using var node = await ServedNode.AloneAsync(provider.NodeSettings);
        var file = Path.Combine(node.Folder, "token");
        await File.WriteAllTextAsync(file, provider.Sign("{'aud':'cluster','sub':'Xq3','name':'Zoë 李','scope':'ops'}"));
        string[] login = ["--endpoints", node.Client, "--token-file", file];
        await MemberCommands.ToolAsync(0, ["topic", "update", "drafts", "--max-age", "1s", "--reason", "Löschung & 清理?", .. login]);

        var trail = await MemberCommands.ToolAsync(0, ["audit", "--by", "Zoë 李", "--action", "topic", .. login]);
        Assert.All(["Zoë 李 (oidc:Xq3)", "maxAgeMs=1000", "Löschung & 清理?"], text => Assert.Contains(text, trail.Output));
    }

    private async Task<string> RefusalAsync(ProviderTokens tokens, string claims) =>
        (await Assert.ThrowsAsync<AccessRefusedException>(tokens.CheckAsync(provider.Sign(claims), default).AsTask)).Reason;

    private CodeFlow FlowWith(string? secret) => new(new("page", secret, "openid offline_access", null), TokensWith("").Metadata, _http);

    private ProviderTokens TokensWith(string settings)
    {
        var config = HoconFile.Parse($"{ServedNode.Member("n1")}{provider.NodeSettings}actorcluster.auth.oidc {{ {settings} }}");
        var oidc = NodeSettings.Read(config, new Core.NodeId("n1")).Auth.Oidc!;
        return new(oidc, new(provider.Issuer, _http, TimeProvider.System), new(_log, new StoppedTime()), TimeProvider.System);
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }

    private sealed class WarningList() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string> Lines { get; } = [];

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => false;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Lines.Add($"{message}");
    }
}

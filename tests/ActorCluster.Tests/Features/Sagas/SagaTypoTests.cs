using System.Text.Json.Nodes;
using Xunit;

namespace ActorCluster.Tests.Sagas;

[Collection(nameof(SagaHost))]
public sealed class SagaTypoTests(SagaHost host)
{
    [Theory]
    [InlineData("", "'dealy':'1h',", "the field 'dealy' is ignored; known: id, definition,")]
    [InlineData("?wait=5s", "'Input':1,", "the field 'Input' is ignored")]
    [InlineData("?wiat=5s", "", "the query parameter 'wiat' is ignored; known: wait")]
    [InlineData("?limit=1&state=stuck", null, "the query parameter 'state' is ignored; known: status,")]
    [InlineData("/typo?wiat=5s", null, "'wiat' is ignored")]
    [InlineData("/typo/retry?undon=a", "", "'undon' is ignored")]
    public async Task A_request_with_an_unknown_name_succeeds_and_says_what_was_ignored(string path, string? fields, string warning)
    {
        Assert.Null(await WarningsAsync("?Wait=1ms", "'id':'typo','input':{},'version':1,'delay':'1h',"));
        Assert.Contains(warning, (string?)Assert.Single(Assert.IsType<JsonArray>(await WarningsAsync(path, fields))));
    }

    private async Task<JsonNode?> WarningsAsync(string path, string? fields)
    {
        using var http = new HttpClient();
        var url = $"http://{host.Node.Settings.Self.Http}/v1/sagas{path}";
        var definition = host.Define("{'name':'a','sleep':'1ms'}", name: "typo");
        using var body = new StringContent($"{{{fields}'definition':{definition}}}".Replace('\'', '"'));
        using var answer = await (fields is null ? http.GetAsync(url) : http.PostAsync(url, body));
        return JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["warnings"];
    }
}

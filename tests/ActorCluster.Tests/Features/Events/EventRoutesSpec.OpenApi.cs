using System.Text.RegularExpressions;
using ActorCluster.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <content>The OpenAPI document.</content>
public sealed partial class EventRoutesSpec
{
    [Fact]
    public async Task The_OpenAPI_document_has_the_routes_and_every_schema_that_it_names()
    {
        var document = await node.CallAsync(200, "GET /v1/openapi.json");
        var paths = document.GetProperty("paths");
        Assert.Equal(
            ["get", "put", "patch", "delete"], paths.GetProperty("/v1/topics/{topic}").EnumerateObject().Select(each => each.Name));
        Assert.True(paths.TryGetProperty("/v1/sagas", out _));
        Assert.Equal(
            document.GetProperty("components").GetProperty("schemas").EnumerateObject()
                .Select(each => $"#/components/schemas/{each.Name}").Order(),
            Regex.Matches(document.GetRawText(), "\"\\$ref\":\"(.*?)\"").Select(match => match.Groups[1].Value).Distinct().Order());
    }

    [Fact]
    public async Task Under_a_path_of_an_application_the_OpenAPI_document_has_our_routes_alone()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var web = builder.Build();
        web.MapGet("/own", () => "");
        node.Node.Pipeline.MapUnder(web, "/cluster", (context, next) => next(context));
        await web.StartAsync();
        var document = await node.CallAsync(200, $"GET {web.Urls.Single()}/cluster/v1/openapi.json");
        Assert.Equal("/cluster", document.GetProperty("servers")[0].GetProperty("url").GetString());
        Assert.True(document.GetProperty("paths").TryGetProperty("/v1/topics", out _));
        Assert.False(document.GetProperty("paths").TryGetProperty("/own", out _));
    }
}

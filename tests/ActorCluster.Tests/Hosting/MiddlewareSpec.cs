using System.Net;
using ActorCluster.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpLogging;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>The node's routes behind middleware that applications have.</summary>
public sealed class MiddlewareSpec : IAsyncLifetime
{
    private const string Register = "/cluster/v1/registers/r";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-host-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WebApplicationBuilder _builder =
        WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Default", "None"]);

    private WebApplication? _web;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _web!.StopAsync();
        await _web.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_request_that_the_application_times_out_is_no_success()
    {
        _builder.Services.AddRequestTimeouts(options => options.DefaultPolicy = new() { Timeout = TimeSpan.FromMilliseconds(200) });
        await StartAsync(web => web.UseRequestTimeouts());
        var saga = """{"definition": {"name": "waiting", "steps": [{"name": "wait", "signal": "go"}]}}""";

        using var answer = await _http.PostAsync("/cluster/v1/sagas?wait=5m", new StringContent(saga));

        Assert.Equal(HttpStatusCode.GatewayTimeout, answer.StatusCode);
    }

    [Fact]
    public async Task No_cache_keeps_an_answer()
    {
        _builder.Services.AddOutputCache(options => options.AddBasePolicy(policy => policy.Expire(TimeSpan.FromHours(1))));
        await StartAsync(web => web.UseOutputCache());
        foreach (var value in new[] { "old", "new" })
        {
            (await _http.PutAsync(Register, new StringContent(value))).EnsureSuccessStatusCode();

            using var answer = await _http.GetAsync(Register);

            Assert.Contains($"\"{value}\"", await answer.Content.ReadAsStringAsync());
            Assert.True(answer.Headers.CacheControl?.NoStore);
        }
    }

    [Theory]
    [InlineData(true, true, HttpStatusCode.OK, "\"value\":\"kept\"")]
    [InlineData(false, true, HttpStatusCode.InternalServerError, "EnableBuffering")]
    [InlineData(false, false, HttpStatusCode.InternalServerError, "EnableBuffering")]
    public async Task A_body_that_middleware_has_read_is_not_taken_for_an_empty_one(
        bool isBuffered, bool isChunked, HttpStatusCode status, string said)
    {
        await StartAsync(web => web.Use(async (context, next) =>
        {
            if (isBuffered)
            {
                context.Request.EnableBuffering();
            }

            await context.Request.Body.CopyToAsync(Stream.Null);
            await next(context);
        }));
        _http.DefaultRequestHeaders.TransferEncodingChunked = isChunked;

        using var answer = await _http.PutAsync(Register, new StringContent("kept"));

        _http.DefaultRequestHeaders.Clear();
        Assert.Equal(status, answer.StatusCode);
        Assert.Contains(said, isBuffered ? await _http.GetStringAsync(Register) : await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_body_above_the_limit_of_the_application_is_told_that_limit()
    {
        _builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 100);
        await StartAsync(_ => { });

        using var answer = await _http.PutAsync(Register, new StringContent(new string('x', 200)));

        Assert.Contains("the application's server takes 100 bytes", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_stream_without_events_opens_before_its_first_keep_alive()
    {
        _builder.Configuration["Logging:LogLevel:Microsoft.AspNetCore.HttpLogging"] = "Information";
        _builder.Services.AddHttpLogging(options => options.LoggingFields = HttpLoggingFields.All);
        await StartAsync(web => web.UseHttpLogging());
        using var request = new HttpRequestMessage(HttpMethod.Get, "/cluster/v1/topics/t/events");

        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        (await _http.PostAsync("/cluster/v1/topics/t/events", new StringContent("""{"data": 1}"""))).EnsureSuccessStatusCode();
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        Assert.Equal("id: 1", await lines.ReadLineAsync());
    }

    private async Task StartAsync(Action<WebApplication> use)
    {
        _builder.Configuration["ActorCluster:DataDirectory"] = _folder;
        _builder.Configuration["ActorCluster:ServesClients"] = "false";
        foreach (var address in new[] { "Client", "Http", "Remoting" })
        {
            _builder.Configuration[$"ActorCluster:Members:n1:{address}"] = "127.0.0.1:0";
        }

        _builder.Services.AddActorCluster();
        _web = _builder.Build();
        use(_web);
        _web.MapActorCluster().AllowAnonymous();
        await _web.StartAsync();
        await _web.Services.GetRequiredService<ClusterNode>().WhenServing;
        _http.BaseAddress = new Uri(_web.Urls.Single());
    }
}

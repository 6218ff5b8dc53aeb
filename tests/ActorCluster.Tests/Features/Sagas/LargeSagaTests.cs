using System.Text;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Sagas that are many or large, and their deletion.</summary>
[Collection(nameof(SagaHost))]
public sealed class LargeSagaTests(SagaHost host)
{
    private const string Instant = "{'name':'wait','sleep':'1ms'}";

    [Fact]
    public async Task A_saga_ends_although_its_input_does_not_fit_its_last_event()
    {
        var id = await host.Client.Sagas.StartAsync(host.Define("{'name':'wait','signal':'go'}", "'topic':'large-inputs',"));
        await host.WaitsAsync(id, "signal");
        var input = $"{{\"a\":\"{new string('\u007f', 300_000)}\"}}";
        (await host.Node.Sagas.Interventions.MendAsync(id, new() { Input = input })).EnsureSuccess();
        await host.Client.Sagas.SignalAsync(id, "go");

        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(id)).Status);
        await using var events = host.Node.Topics.SubscribeAsync("large-inputs", new Core.Events.Offset(2)).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.Contains("\"inputLeftOut\":true", Encoding.UTF8.GetString(events.Current.Data.Span));
    }

    [Fact]
    public async Task Sagas_can_be_deleted_while_they_are_listed()
    {
        await RunAsync("listed", 105, "");
        var deleted = 0;
        await foreach (var saga in host.Client.Sagas.SearchAsync(new SagaFilter { Definition = "listed" }))
        {
            await host.Client.Sagas.DeleteAsync(saga.Id);
            deleted++;
        }

        Assert.Equal(105, deleted);
    }

    [Fact]
    public async Task A_page_of_large_sagas_ends_early_and_names_the_next()
    {
        await RunAsync("large", 20, new string('x', 1 << 20));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var page = System.Text.Json.JsonElement.Parse(
            await http.GetStringAsync($"http://{host.Node.Settings.Self.Http}/v1/sagas?definition=large"));
        Assert.Equal(16, page.GetProperty("sagas").GetArrayLength());
        Assert.Equal(20, await host.Client.Sagas.SearchAsync(new SagaFilter { Definition = "large" }).CountAsync());
    }

    [Fact]
    public async Task A_late_call_of_a_deleted_saga_does_not_move_the_next_one_of_its_ID()
    {
        using var slow = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        slow.Start();
        var id = await host.StartAsync($"{{'name':'a','timeout':'5m','action':{{'url':'http://{slow.LocalEndpoint}/'}}}}");
        using var call = await slow.AcceptSocketAsync();
        await host.Client.Sagas.SkipAsync(id, "a");
        await host.Client.Sagas.DeleteAsync(id);
        await host.Client.Sagas.StartAsync(host.Define("{'name':'a','action':{'url':'@/corrected'}}"), id: id);

        await call.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());

        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(id)).Status);
        Assert.Equal(["POST /corrected"], host.Service.Calls);
    }

    [Theory]
    [InlineData("")]
    [InlineData(":k")]
    public async Task A_saga_is_not_deleted_while_a_descendant_runs(string between)
    {
        static string Around(string step) => "{'name':'k','saga':{'definition':{'name':'kid','steps':[" + step + "]}}}";
        var child = Around("{'name':'wait','signal':'go'}");
        var id = await host.StartAsync(between == "" ? child : Around(child));
        await host.WaitsAsync($"{id}{between}:k", "signal");
        (await host.Node.Sagas.Interventions.SkipAsync(id + between, "k")).EnsureSuccess();
        await host.EndAsync(id);

        await SagaHost.RefusedAsync("has not ended", host.Client.Sagas.DeleteAsync(id));
        var deletable = new Core.Sagas.SagasQuery(null, 10) { IdPrefix = id, DeletableBeforeUnixMs = long.MaxValue };
        var found = await host.Node.ReadAsync(deletable, Consistency.Linearizable, default);
        Assert.Empty(Assert.IsType<Core.Sagas.SagasQueryResult>(found.Result).Sagas);
    }

    private Task<Saga[]> RunAsync(string name, int count, string text) => Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
        await host.EndAsync(await host.Client.Sagas.StartAsync(host.Define(Instant, name: name), new { text }))));
}

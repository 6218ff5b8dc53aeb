using System.Net;
using ActorCluster.Client;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class IncompleteResponseTests
{
    private const string Sales = """
        queries.max-rows = 2
        read-models.sales { topic = sales, table = sales, key = id, columns.id { path = "$.id", type = INTEGER } }
        """;

    [Fact]
    public async Task An_incomplete_result_is_an_error_over_HTTP_unless_the_request_accepts_it()
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], Sales);
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        using var cluster = local.Nodes[0].CreateClient();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new($"http://{local.Nodes[0].Settings.Self.Http}");
        await cluster.Topics.PublishAsync("sales", [.. Enumerable.Range(1, 3).Select(id => NewEvent.Of("sold", "", new { id }))]);

        await AssertRefusedAsync("", "the query has more than 2 rows");
        Assert.Contains("\"truncated\":true", await http.GetStringAsync("/v1/query?sql=select+id+from+sales&maxRows=2"));

        await cluster.Topics.PublishAsync("sales", NewEvent.Of("sold", "", new { id = 0.5 }));
        await AssertRefusedAsync("+limit+1", "read model sales has skipped 1 of its events");

        async Task AssertRefusedAsync(string limit, string gap)
        {
            foreach (var format in new[] { "json", "csv" })
            {
                var path = $"/v1/query?sql=select+id+from+sales{limit}&format={format}";
                using var body = new StringContent($$"""{"sql": "select id from sales{{limit.Replace('+', ' ')}}"}""");
                foreach (var response in new[] { await http.GetAsync(path), await http.PostAsync($"/v1/query?format={format}", body) })
                {
                    Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
                    Assert.Contains(gap, await response.Content.ReadAsStringAsync());
                }

                Assert.Contains("1", await http.GetStringAsync($"{path}&acceptIncomplete=true"));
            }
        }
    }
}

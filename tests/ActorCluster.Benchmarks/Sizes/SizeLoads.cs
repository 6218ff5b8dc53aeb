using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Xunit;

namespace ActorCluster.Benchmarks.Sizes;

internal sealed record SizeLoad(string Name, int Usual, Func<SizeLoads, int, Task> RunAsync);

/// <summary>Loads whose work is proportional to their size. Each names its data after its run.</summary>
internal sealed class SizeLoads(HttpClient http, string run)
{
    public const string Settings = """
        actorcluster.read-models.items { topic = "items", table = "items", key = "id", columns.id { path = "@key", type = "TEXT" } }
        """;

    private const int Batch = 1000;

    public static IReadOnlyList<SizeLoad> All { get; } =
    [
        new("keys", 50_000, (loads, size) => loads.KeysAsync(size)),
        new("topics", 1000, (loads, size) => EachAsync(size, i => loads.TopicAsync(i))),
        new("groups", 300, (loads, size) => loads.GroupsAsync(size)),
        new("group-members", 100, (loads, size) => loads.MembersAsync(size)),
        new("sagas", 2000, (loads, size) => EachAsync(size, _ => loads.SagaAsync(1, isParallel: false))),
        new("steps", 20, (loads, size) => EachAsync(20, _ => loads.SagaAsync(size, isParallel: false))),
        new("parallel-steps", 20, (loads, size) => EachAsync(20, _ => loads.SagaAsync(size, isParallel: true))),
        new("rows", 20_000, (loads, size) => loads.RowsAsync(size)),
        new("value-bytes", 100_000, (loads, size) => EachAsync(50, i => loads.CommandAsync([loads.Put(i, size)]))),
        new("operations", 1000, (loads, size) => EachAsync(10, _ => loads.MixedCommandAsync(size))),
    ];

    public static SizeLoad Puts { get; } =
        new("puts", 10_000, (loads, size) => EachAsync(size, i => loads.CommandAsync([loads.Put(i, 64)])));

    private static Task EachAsync(int count, Func<int, Task> work) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = count > 500 ? 64 : 8 }, async (i, _) => await work(i));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private object Put(int key, int bytes) => new { put = new { key = Bytes($"{run}/{key:D7}"), value = new byte[bytes] } };

    private async Task KeysAsync(int count)
    {
        await EachAsync(count / Batch, i => CommandAsync(Enumerable.Range(i * Batch, Batch).Select(key => Put(key, 64))));
        await EachAsync(count / Batch, async i =>
        {
            var rest = new { key = Bytes($"{run}/{i * Batch:D7}"), range_end = Bytes($"{run}0"), limit = 10 };
            var page = await SendAsync("/v3/kv/range", rest);
            Assert.Equal($"{count - (i * Batch)}", page.GetProperty("count").GetString());
        });
    }

    private async Task TopicAsync(int number)
    {
        await SendAsync($"/v1/topics/{run}-{number}", new { maxEvents = 5, maxAgeMs = 3_600_000 }, HttpMethod.Put);
        await PublishAsync($"{run}-{number}", 0, 10);
    }

    private async Task GroupsAsync(int count)
    {
        await SendAsync($"/v1/topics/{run}", new { removeConsumed = true }, HttpMethod.Put);
        await EachAsync(count, i => SendAsync($"/v1/topics/{run}/groups/g{i}", new { }, HttpMethod.Put));
        await PublishAsync(run, 0, 10);
        await EachAsync(count, async i => Assert.Equal(10, await ConsumeAsync($"g{i}", "member")));
    }

    private async Task MembersAsync(int count)
    {
        var left = 20 * count;
        await EachAsync(left / Batch, i => PublishAsync(run, i * Batch, Batch));
        await EachAsync(count, async i => Interlocked.Add(ref left, -await ConsumeAsync("g", $"m{i}", most: 1)));
        while (left > 0)
        {
            await EachAsync(count, async i => Interlocked.Add(ref left, -await ConsumeAsync("g", $"m{i}")));
        }
    }

    private async Task SagaAsync(int count, bool isParallel)
    {
        var action = new { keys = new { put = new[] { new { key = run, value = "done" } } } };
        object[] steps = [.. Enumerable.Range(0, count).Select(i => new { name = $"step{i}", action })];
        var definition = new { name = run, steps = isParallel ? [new { parallel = steps }] : steps };
        var saga = await SendAsync("/v1/sagas?wait=60s", new { id = $"{Guid.NewGuid():N}", definition });
        Assert.Equal("completed", saga.GetProperty("status").GetString());
    }

    private async Task RowsAsync(int count)
    {
        var query = new { sql = "select count(*) from items" };
        var before = (await SendAsync("/v1/query", query)).GetProperty("rows")[0][0].GetInt32();
        await EachAsync(count / Batch, i => PublishAsync("items", i * Batch, Batch));
        Assert.Equal(before + count, (await SendAsync("/v1/query", query)).GetProperty("rows")[0][0].GetInt32());
    }

    private Task MixedCommandAsync(int count) => CommandAsync(Enumerable.Range(0, count).Select(i => (i % 3) switch
    {
        0 => Put(i, 1),
        1 => new { deleteRange = new { key = Bytes($"{run}/{i}") } },
        _ => new { publish = new { topic = $"{run}-{i}", events = new[] { new { data = Bytes("1") } } } },
    }));

    private Task CommandAsync(IEnumerable<object> operations) => SendAsync("/v1/commands", new { operations });

    private Task PublishAsync(string topic, int first, int count) => SendAsync(
        $"/v1/topics/{topic}/events",
        new { events = Enumerable.Range(first, count).Select(i => new { key = $"{run}/{i}", data = new { i } }) });

    private async Task<int> ConsumeAsync(string group, string member, int most = 100)
    {
        var path = $"/v1/topics/{run}/groups/{group}";
        var received = await SendAsync($"{path}/receive", new { member, max = most, waitMs = 0 });
        await SendAsync($"{path}/complete", new { member, generation = received.GetProperty("generation"), upTo = long.MaxValue });
        return received.GetProperty("events").GetArrayLength();
    }

    private async Task<JsonElement> SendAsync(string path, object body, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        using var response = await http.SendAsync(request);
        var answer = await response.Content.ReadFromJsonAsync<JsonElement>();
        return response.IsSuccessStatusCode ? answer : throw new InvalidOperationException($"{path}: {answer}");
    }
}

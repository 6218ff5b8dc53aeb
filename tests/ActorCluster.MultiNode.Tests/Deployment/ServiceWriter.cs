using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>Writes keys through the ready pods in turn, and remembers those that were acknowledged.</summary>
internal sealed class ServiceWriter : IAsyncDisposable
{
    private readonly PodCluster _cluster;
    private readonly PeriodicTimer _pace = new(TimeSpan.FromMilliseconds(200));
    private readonly ConcurrentQueue<string> _acknowledged = new();
    private readonly Task _writing;
    private string _lastFailure = "";

    public ServiceWriter(PodCluster cluster)
    {
        _cluster = cluster;
        _writing = WriteAsync();
    }

    public async Task WhenWritingAsync()
    {
        var before = _acknowledged.Count;
        await _cluster.UntilAsync("writes succeed", () => _acknowledged.Count >= before + 3 || _writing.IsCompleted);
        Assert.False(_writing.IsCompleted, $"{_writing.Exception}");
    }

    public async Task AssertNothingIsLostAsync()
    {
        await DisposeAsync();
        foreach (var pod in _cluster.Pods)
        {
            JsonNode? range = null;
            await _cluster.UntilAsync($"{pod.Name} lists the keys", async () =>
                (range = await CallAsync(pod, "range", new { key = Base64("k"), range_end = Base64("l") })) is not null);
            var lost = _acknowledged.Except(range!["kvs"]?.AsArray().Select(pair => $"{pair!["key"]}") ?? []).Count();
            Assert.True(lost == 0, $"{pod.Name} lacks {lost} of {_acknowledged.Count} keys. The last failure was: {_lastFailure}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _pace.Dispose();
        await _writing;
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private async Task WriteAsync()
    {
        for (var number = 0; await _pace.WaitForNextTickAsync(); number++)
        {
            var (key, ready) = (Base64($"k{number}"), _cluster.Pods.Where(pod => pod.IsEndpoint).ToList());
            if (ready.Count > 0 && await CallAsync(ready[number % ready.Count], "put", new { key, value = key }) is not null)
            {
                _acknowledged.Enqueue(key);
            }
        }
    }

    /// <summary>Returns null if the call has failed.</summary>
    private async Task<JsonNode?> CallAsync(Pod pod, string method, object request)
    {
        using var http = _cluster.ClientAt(pod);
        try
        {
            using var response = await http.PostAsJsonAsync($"/v3/kv/{method}", request);
            return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            _lastFailure = failure.GetBaseException().Message;
            return null;
        }
    }
}

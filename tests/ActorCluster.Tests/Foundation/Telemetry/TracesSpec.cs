using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Tests.Sagas;
using Xunit;
using SagaStatus = ActorCluster.Core.Sagas.SagaStatus;

namespace ActorCluster.Tests.Telemetry;

/// <summary>A trace goes from a request through the log to the calls of a saga and the consumers of an event.</summary>
public sealed class TracesSpec : IAsyncLifetime, IDisposable
{
    private static readonly ActivitySource Application = new("application");

    private readonly ActivityTraceId _trace = ActivityTraceId.CreateRandom();
    private readonly ActivitySpanId _caller = ActivitySpanId.CreateRandom();
    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly TrialService _service = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ActivityHeadersPropagator = null });
    private readonly TaskCompletionSource<(Activity? Step, Activity? Guarded)> _seen = new();
    private LocalCluster _cluster = null!;
    private ClusterNode _node = null!;
    private ClientListener _clients = null!;
    private ActivityListener? _listener;

    public async Task InitializeAsync()
    {
        _cluster = await LocalCluster.StartAsync("", SagaDefinition.Named("local").Step("look", async (_, cancellation) =>
        {
            var guarded = await _node.Breakers.CallAsync("bank", _ => Task.FromResult(Activity.Current), cancellation);
            _seen.SetResult((Activity.Current, guarded));
            return "";
        }));
        var leader = await _cluster.LeaderAsync();
        _node = _cluster.Nodes.First(node => node != leader);
        _clients = await ClientListener.StartAsync(_node);
    }

    public async Task DisposeAsync()
    {
        await _clients.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public void Dispose()
    {
        _listener?.Dispose();
        _http.Dispose();
        _service.Dispose();
    }

    [Fact]
    public async Task A_trace_goes_from_a_request_at_one_node_to_the_calls_of_a_saga_and_its_events()
    {
        Listen();
        await PostAsync("/v1/sagas", Saga("/pay?code=500&first=1", "/ship?code=400"));
        Assert.Equal(SagaStatus.Compensated, (await _node.Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status);

        await Eventually.HoldsAsync("the request's span ends", () => Of("POST /v1/sagas").Count == 1);
        var request = Span("POST /v1/sagas");
        var start = Span("start order");
        Assert.Equal((_caller, ActivityKind.Server, 201), (request.ParentSpanId, request.Kind, request.GetTagItem("http.response.status_code")));
        Assert.Equal((request.SpanId, ActivityKind.Producer), (start.ParentSpanId, start.Kind));
        var calls = Of("run order/pay").Concat(Of("run order/ship")).Concat(Of("compensate order/pay")).ToList();
        Assert.Equal([500, 200, 400, 200], calls.Select(call => call.GetTagItem("http.response.status_code")));
        Assert.Equal([1, 2, 1, 1], calls.Select(call => call.GetTagItem("actorcluster.saga.attempt")));
        Assert.All(calls, call => Assert.Equal((start.SpanId, ActivityKind.Client), (call.ParentSpanId, call.Kind)));
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset, ActivityStatusCode.Error, ActivityStatusCode.Unset], calls.Select(call => call.Status));
        Assert.Equal($"{_service.Url}/pay", calls[0].GetTagItem("url.full"));

        // The service is told of the attempt that calls it.
        Assert.Equal(calls.Select(call => $"{call.Id} a=1"), _service.Headers.Select(Traced));

        using var events = await GetAsync("/v1/topics/orders/events");
        var told = events.RootElement.GetProperty("events").EnumerateArray().ToList();
        Assert.Equal(["saga.started", "saga.compensated"], told.Select(each => each.GetProperty("type").GetString()));
        Assert.All(told, each => Assert.Equal((start.Id, "a=1"), (each.GetProperty("traceparent").GetString(), each.GetProperty("tracestate").GetString())));
    }

    [Fact]
    public async Task Programs_hand_their_trace_to_steps_in_code_and_to_consumers_of_events()
    {
        Listen();
        using var cluster = new ActorClusterClient(_node.Settings.Self.Client.ToString());
        using (var work = Application.StartActivity("work", ActivityKind.Internal, new ActivityContext(_trace, _caller, ActivityTraceFlags.Recorded)))
        {
            await cluster.Keys.PutAsync("k", "v");
            await cluster.Topics.PublishAsync("t", NewEvent.Of("", "", 1));
            await _node.Topics.PublishAsync("t", [new Core.Events.NewEvent("", "", "2"u8.ToArray())]);
            await _node.Sagas.StartAsync("l", "local", "{}");
            Assert.Equal(work!.SpanId, Span("etcdserverpb.KV/Put").ParentSpanId);
        }

        await cluster.Topics.PublishAsync("t", NewEvent.Of("", "", 3));
        var published = Of("publish t");
        Assert.Equal(2, published.Count);
        Assert.Equal(Span("actorcluster.topics.Topics/Publish").SpanId, published[0].ParentSpanId);
        List<ActivitySpanId> expected = [.. published.Select(each => each.SpanId), default];

        var (step, guarded) = await _seen.Task.WaitAsync(LocalCluster.Patience);
        Assert.Equal(("run local/look", Span("start local").SpanId, ActivityKind.Internal), (step!.OperationName, step.ParentSpanId, step.Kind));
        Assert.Same(step, guarded);

        using var patience = new CancellationTokenSource(LocalCluster.Patience);
        Assert.Equal(expected, await FirstAsync(cluster.Topics.SubscribeAsync("t", 1, patience.Token), 3, each => each.TraceContext.SpanId));
        Assert.Equal(expected, await FirstAsync(cluster.Topics.ConsumeAsync("t", "g", patience.Token), 3, each => each.TraceContext.SpanId));
    }

    [Fact]
    public async Task A_trace_is_handed_on_as_it_came_where_nobody_listens_and_a_malformed_one_is_ignored()
    {
        await PostAsync("/v1/sagas", Saga("/pay", "/ship"));
        await _node.Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience);
        Assert.All(_service.Headers, headers => Assert.Equal($"{Parent} a=1", Traced(headers)));

        await PostAsync("/v1/commands", """{"operations": [{"publish": {"topic": "t", "events": [{"data": "MQ=="}]}}]}""");
        await PostAsync("/v1/topics/t/events", "2", "00-not-one-01");
        using var events = await GetAsync("/v1/topics/t/events");
        var told = events.RootElement.GetProperty("events");
        Assert.Equal(Parent, told[0].GetProperty("traceparent").GetString());
        Assert.False(told[1].TryGetProperty("traceparent", out _));
        Assert.False(told[1].TryGetProperty("tracestate", out _));

        // An activity that nobody records, and that goes on in no trace from elsewhere, leaves nothing either.
        using var unheard = new Activity("request").Start();
        await _node.Topics.PublishAsync("t", [new Core.Events.NewEvent("", "", "3"u8.ToArray())]);
        Assert.Equal([null], await FirstAsync(_node.Topics.SubscribeAsync("t", new(3)), 1, each => each.Trace));
    }

    private string Parent => $"00-{_trace}-{_caller}-01";

    private static async Task<List<TResult>> FirstAsync<T, TResult>(IAsyncEnumerable<T> events, int count, Func<T, TResult> read)
    {
        List<TResult> first = [];
        await foreach (var each in events)
        {
            first.Add(read(each));
            if (first.Count == count)
            {
                break;
            }
        }

        return first;
    }

    /// <summary>What a call to the service says of its trace.</summary>
    private static string Traced(string headers)
    {
        var lines = headers.Split('\n').Select(line => line.Split(": ")).ToDictionary(line => line[0], line => line[1], StringComparer.OrdinalIgnoreCase);
        return $"{lines.GetValueOrDefault("traceparent")} {lines.GetValueOrDefault("tracestate")}";
    }

    private string Saga(string pay, string ship) =>
        $$$"""
        {"id": "s", "definition": {"name": "order", "topic": "orders", "backoff": {"min": "1ms", "max": "1ms"}, "steps": [
          {"name": "pay", "action": {"url": "{{{_service.Url}}}{{{pay}}}"}, "compensation": {"url": "{{{_service.Url}}}/refund"} },
          {"name": "ship", "action": {"url": "{{{_service.Url}}}{{{ship}}}"}}]}}
        """;

    private void Listen()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "ActorCluster" or "application",
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.TraceId == _trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    private Activity Span(string name) => Assert.Single(Of(name));

    private List<Activity> Of(string name) => [.. _spans.Where(span => span.OperationName == name)];

    private async Task PostAsync(string path, string json, string? traceparent = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{_node.Settings.Self.Http}{path}") { Content = new StringContent(json) };
        request.Headers.Add("traceparent", traceparent ?? Parent);
        request.Headers.Add("tracestate", "a=1");
        using var response = await _http.SendAsync(request);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created, await response.Content.ReadAsStringAsync());
    }

    private async Task<JsonDocument> GetAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_node.Settings.Self.Http}{path}");
        request.Headers.Accept.ParseAdd("application/json");
        using var response = await _http.SendAsync(request);
        return JsonDocument.Parse(await response.Content.ReadAsStringAsync());
    }
}

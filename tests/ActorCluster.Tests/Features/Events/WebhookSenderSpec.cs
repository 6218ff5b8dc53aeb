using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Tests.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>Web hooks whose group changes under them. With one attempt, any attempt that is charged shows as a dead letter.</summary>
public sealed class WebhookSenderSpec : IAsyncLifetime
{
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LocalCluster _cluster = null!;

    private TopicService Topics => _cluster.Nodes[0].Topics;

    public async Task InitializeAsync() => _cluster = await LocalCluster.OpenAsync(
        Directory.CreateTempSubdirectory("actorcluster-").FullName,
        [new("n1")],
        "breakers.default.reset-after = 200ms, memory.transfer-bytes = 10000000");

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("secret", true, 2)]
    [InlineData("c2VjcmV0", false, 3)]
    public async Task A_base64_secret_without_a_prefix_suits_standard_and_earlier_receivers(string key, bool readsList, int requests)
    {
        ScriptedNode? receiver = null;
        await using var hook = receiver = await HookAsync(context =>
        {
            var headers = context.Request.Headers;
            var signed = $"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{receiver!.Calls.Last().Split(' ', 3)[2]}";
            var hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(signed));
            var signatures = $"{headers["webhook-signature"]}".Split(' ', readsList ? int.MaxValue : 1);
            context.Response.StatusCode = signatures.Contains($"v1,{Convert.ToBase64String(hash)}") ? 200 : 401;
            return Task.CompletedTask;
        });
        await Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1, Webhook = new($"http://{hook.Address}", "c2VjcmV0") });

        await PublishAsync("a", "a");

        Assert.Equal((0, requests), ((await DoneAsync()).DeadLetters, hook.Calls.Count));
    }

    [Theory]
    [InlineData(410, "has stopped after HTTP 410", 0)]
    [InlineData(429, "has postponed events", 1)]
    public async Task An_endpoint_that_wants_no_requests_gets_none_and_its_successor_gets_the_events(int status, string warning, int lag)
    {
        await using var next = await HookAsync(_ => Task.CompletedTask);
        await using var old = await HookAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (status, "3600");
            return Task.CompletedTask;
        });
        await Topics.ConfigureGroupAsync("t", "g", new() { Webhook = new($"http://{old.Address}", "s") });
        await PublishAsync("a");
        await Eventually.HoldsAsync(
            "the status warns", () => _cluster.Nodes[0].Replica.Status().Warnings.Any(text => text.Contains(warning)));

        await PublishAsync("b");
        await ConfigureAsync(next, "witness");
        await Eventually.HoldsAsync("another group has posted both events", () => next.Calls.Count == 2);
        Assert.Single(old.Calls);

        await ConfigureAsync(next);
        await Eventually.HoldsAsync("the successor has the events", async () => (await GroupAsync()).Lag == lag);
        Assert.Equal(4 - lag, next.Calls.Count);
    }

    [Fact]
    public async Task A_new_address_gets_all_later_events_and_the_running_request_ends_as_usual()
    {
        await using var old = await HookAsync(_ => _mayAnswer.Task);
        await using var next = await HookAsync(_ => Task.CompletedTask);
        await PushOneAsync(old);

        await ConfigureAsync(next);
        await PublishAsync("b");
        await Eventually.HoldsAsync("the second event is posted", () => old.Calls.Count + next.Calls.Count == 2);
        _mayAnswer.SetResult();

        Assert.Equal((0, 1, 1), ((await DoneAsync()).DeadLetters, old.Calls.Count, next.Calls.Count));
    }

    [Theory]
    [InlineData("600")]
    [InlineData("99999999999")]
    public async Task The_status_names_an_asked_pause_of_any_length_beside_a_long_back_off(string retryAfter)
    {
        var calls = 0;
        await using var hook = await HookAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (++calls == 1 ? 400 : 429, retryAfter);
            return Task.CompletedTask;
        });
        var webhook = new Webhook($"http://{hook.Address}", "s");
        await Topics.ConfigureGroupAsync("t", "g", new() { BackoffMs = 3_600_000, MaxBackoffMs = 3_600_000, Webhook = webhook });
        await PublishAsync("a");
        await Eventually.HoldsAsync("the first event is refused", () => calls == 1);

        await PublishAsync("b");

        await Eventually.HoldsAsync(
            "the status warns", () => _cluster.Nodes[0].Replica.Status().Warnings.Any(text => text.Contains("postponed")));
    }

    [Fact]
    public async Task The_next_leader_warns_of_a_pause_too()
    {
        await using var hook = await HookAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, "3600");
            return Task.CompletedTask;
        });
        await Topics.ConfigureGroupAsync("t", "g", new() { Webhook = new($"http://{hook.Address}", "s") });
        await PublishAsync("a");
        await Eventually.HoldsAsync("the first leader warns", Warns);

        await _cluster.KillAsync(_cluster.Nodes[0]);
        await _cluster.StartNodesAsync([new("n1")]);
        await Eventually.HoldsAsync("the next leader warns", Warns);
        await using var witness = await HookAsync(_ => Task.CompletedTask);
        await PublishAsync("b");
        await ConfigureAsync(witness, "witness");
        await Eventually.HoldsAsync("another group has posted both events", () => witness.Calls.Count == 2);
        Assert.Single(hook.Calls);

        bool Warns() => _cluster.Nodes[0].Replica.Status().Warnings.Any(text => text.Contains("has postponed events by Retry-After"));
    }

    [Theory]
    [InlineData(401, "keeps refusing events: HTTP 401")]
    [InlineData(429, "has postponed events by Retry-After")]
    public async Task The_status_names_a_hook_that_holds_up_its_group_until_the_event_is_taken(int status, string cause)
    {
        await using var hook = await HookAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (_mayAnswer.Task.IsCompleted ? 200 : status, "3600");
            return Task.CompletedTask;
        });
        var webhook = new Webhook($"http://{hook.Address}", "s");
        await Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 0, BackoffMs = 100, MaxBackoffMs = 100, Webhook = webhook });
        await PublishAsync("a");
        await Eventually.HoldsAsync("the status warns", Warns);

        _mayAnswer.SetResult();
        if (status == 429)
        {
            await Topics.ChangeAsync(new SeekGroup("t", "g", StartAt.First));
        }

        Assert.Equal(0, (await DoneAsync()).DeadLetters);
        await Eventually.HoldsAsync("the warning has ended", () => !Warns());

        bool Warns() =>
            _cluster.Nodes[0].Replica.Status().Warnings.Any(text => text.Contains($"the web hook of group g of topic t {cause}"));
    }

    [Fact]
    public async Task A_removed_hook_gets_no_later_event_and_leaves_the_group()
    {
        await using var hook = await HookAsync(_ => Task.CompletedTask);
        await PushOneAsync(hook);
        await DoneAsync();

        await Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1, SessionTimeoutMs = 600_000 });
        await PublishAsync("a");

        var received = await Topics.Calls.ReceiveAsync(new ReceiveEvents("t", "g", "m", 1), LocalCluster.Patience, default);
        Assert.Equal((2, 1), (Assert.Single(received.Events).Event.Offset.Value, hook.Calls.Count));
        await Eventually.HoldsAsync("only the new member is left", async () => (await GroupAsync()).Members is [{ Member: "m" }]);
    }

    [Fact]
    public async Task After_a_seek_no_request_begins_until_the_running_ones_have_ended()
    {
        await using var hook = await HookAsync(_ => _mayAnswer.Task);
        await PushOneAsync(hook);
        await PublishAsync("a", "a");

        await Topics.ChangeAsync(new SeekGroup("t", "g", StartAt.First));
        await Eventually.HoldsAsync(
            "the sender has joined again", async () => (await GroupAsync()).Members is [{ Held: 0 }] || hook.Calls.Count > 1);
        Assert.Single(hook.Calls);
        _mayAnswer.SetResult();

        Assert.Equal((0, 4), ((await DoneAsync()).DeadLetters, hook.Calls.Count));
    }

    [Fact]
    public async Task Events_that_keep_failing_leave_the_trials_of_the_breaker_to_new_ones()
    {
        const int Failing = 17;
        await using var hook = await HookAsync(context =>
        {
            context.Response.StatusCode = context.Request.Headers["webhook-id"] == $"t/g/{Failing + 1}" ? 200 : 500;
            return Task.CompletedTask;
        });
        await PublishAsync([.. Enumerable.Range(0, Failing + 1).Select(key => $"{key}")]);

        await Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 0, BackoffMs = 0, Webhook = new($"http://{hook.Address}", "s") });

        await Eventually.HoldsAsync("the last event is acknowledged", async () => (await GroupAsync()).Lag == Failing);
    }

    [Fact]
    public async Task An_event_that_the_service_refuses_becomes_a_dead_letter_with_the_status()
    {
        await using var hook = await HookAsync(ScriptedNode.Json(422, "{}"));
        await PushOneAsync(hook);

        Assert.Equal(1, (await DoneAsync()).DeadLetters);
        var dead = await Topics.SubscribeAsync("t.g.dead", Offset.First).FirstAsync();
        Assert.Contains("422", dead.Headers["dead-letter-reason"]);
    }

    [Fact]
    public async Task Retry_After_replaces_a_back_off_of_an_hour_and_the_event_is_a_CloudEvent_on_request()
    {
        string? mediaType = null;
        await using var hook = await ScriptedNode.StartAsync(
            HttpProtocols.Http1,
            context =>
            {
                (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, "1");
                return Task.CompletedTask;
            },
            context => Task.FromResult(mediaType = context.Request.ContentType));
        var webhook = new Webhook($"http://{hook.Address}", "s", CloudEvents: true);
        await Topics.ConfigureGroupAsync("t", "g", new() { BackoffMs = 3_600_000, MaxBackoffMs = 3_600_000, Webhook = webhook });
        await PublishAsync("a");

        Assert.Equal((0, 2), ((await DoneAsync()).DeadLetters, hook.Calls.Count));
        Assert.StartsWith("application/cloudevents+json", mediaType);
    }

    [Fact]
    public async Task A_web_hook_that_hangs_gets_no_more_large_events_and_another_gets_all()
    {
        await using var hanging = await HookAsync(_ => _mayAnswer.Task);
        await using var quick = await HookAsync(_ => Task.CompletedTask);
        await PublishLargeAsync(6);
        await ConfigureAsync(hanging);
        await Eventually.HoldsAsync("half of the memory is used", () => hanging.Calls.Count >= 2);

        await ConfigureAsync(quick, "quick");
        await Eventually.HoldsAsync("the quick hook has all", () => quick.Calls.Count == 6);
        var posted = hanging.Calls.Count;
        _mayAnswer.SetResult();

        Assert.Equal((2, 0), (posted, (await DoneAsync()).DeadLetters));
    }

    [Fact]
    public async Task Many_web_hooks_take_turns_with_a_large_event_at_no_cost_of_attempts()
    {
        const int Hooks = 8;
        await using var hook = await HookAsync(_ => _mayAnswer.Task);
        await Task.WhenAll(Enumerable.Range(0, Hooks).Select(group => ConfigureAsync(hook, $"g{group}")));

        await PublishLargeAsync(1);
        var memory = _cluster.Nodes[0].Replica.Webhooks.Memory;
        await Eventually.HoldsAsync("hooks wait for memory", () => memory.IsAwaited && hook.Calls.Count == 3);
        _mayAnswer.SetResult();

        await Eventually.HoldsAsync("all are done", async () => (await Topics.ListGroupsAsync("t")).All(group => group.Lag == 0));
        Assert.Equal((Hooks, 0), (hook.Calls.Count, (await Topics.ListGroupsAsync("t")).Sum(group => group.DeadLetters)));
    }

    private static Task<ScriptedNode> HookAsync(Func<HttpContext, Task> answer) => ScriptedNode.StartAsync(HttpProtocols.Http1, answer);

    private Task ConfigureAsync(ScriptedNode hook, string group = "g") =>
        Topics.ConfigureGroupAsync("t", group, new() { MaxAttempts = 1, Webhook = new($"http://{hook.Address}", "s") });

    private Task PublishAsync(params string[] keys) =>
        Topics.PublishAllAsync([new("t", [.. keys.Select(key => new NewEvent("", key, "1"u8.ToArray()))])]);

    private async Task PublishLargeAsync(int count)
    {
        var data = Encoding.UTF8.GetBytes($"\"{new string('x', 1_000_000)}\"");
        for (var key = 0; key < count; key++)
        {
            await Topics.PublishAllAsync([new("t", [new NewEvent("", $"{key}", data)])]);
        }
    }

    private async Task PushOneAsync(ScriptedNode hook)
    {
        await ConfigureAsync(hook);
        await PublishAsync("a");
        await Eventually.HoldsAsync("the first event is posted", () => !hook.Calls.IsEmpty);
    }

    private async Task<GroupStatus> GroupAsync() => (await Topics.ListGroupsAsync("t"))[0];

    private Task<GroupStatus> DoneAsync() =>
        Eventually.GetAsync("all events are done", async () => await GroupAsync() is { Lag: 0 } group ? group : null);
}

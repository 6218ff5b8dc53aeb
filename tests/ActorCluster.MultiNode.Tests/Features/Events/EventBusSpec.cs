using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

/// <summary>Publishers, members and web hooks, while processes die.</summary>
[Collection(nameof(SharedCluster))]
public sealed class EventBusSpec(SharedCluster shared) : IDisposable
{
    private readonly ActorClusterClient _client = new(EndpointsOf(shared), TimeSpan.FromMinutes(1));
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));

    public void Dispose()
    {
        _client.Dispose();
        _patience.Dispose();
    }

    [Fact]
    public async Task Batches_are_whole_stored_once_and_pushed_in_order_although_the_leader_is_killed()
    {
        const int Publishers = 4, Batches = 20, Size = 3;
        await using var hook = await Hook.StartAsync();
        await _client.Topics.ConfigureGroupAsync("left", "hook", new() { Webhook = new(hook.Url, Hook.Secret), RedeliverAfterMs = 5000 });
        var leader = await shared.Cluster.LeaderAsync();
        await Task.WhenAll(Enumerable.Range(0, Publishers).Select(async publisher =>
        {
            foreach (var numbers in Enumerable.Range(0, Batches * Size).Chunk(Size))
            {
                NewEvent[] events = [.. numbers.Select(n => new NewEvent("", $"{publisher}", $"{n}") { MessageId = $"{publisher}-{n}" })];
                var publishing = _client.Topics.PublishAllAsync([new("left", events), new("right", events)]);
                if (publisher == 0 && numbers[0] == Batches / 2 * Size)
                {
                    await LocalCluster.KillAsync(leader);
                }

                var published = await publishing;
                Assert.Equal(published[0], published[1]);
                Assert.Equal(Size - 1, published[0].LastOffset - published[0].FirstOffset);
            }
        }));
        await WhenAsync("left", group => group.Lag == 0);
        Assert.Contains(await _client.Topics.ListAsync(), topic => topic is { Topic: "right", Events: Publishers * Batches * Size });
        Assert.All(Enumerable.Range(0, Publishers), key => Assert.Equal(Enumerable.Range(0, Batches * Size), hook.DataOf($"{key}")));
        await shared.Cluster.WhenServingAsync();
    }

    [Fact]
    public async Task Of_the_appends_at_one_version_exactly_one_wins_although_the_leader_is_killed()
    {
        var leader = await shared.Cluster.LeaderAsync();
        List<string> winners = [];
        for (var version = 0; version < 12; version++)
        {
            var appends = Enumerable.Range(0, 8).Select(writer => TryAppendAsync(version, $"{version} of {writer}")).ToList();
            await (version == 6 ? LocalCluster.KillAsync(leader) : Task.CompletedTask);
            winners.Add(Assert.Single((await Task.WhenAll(appends)).OfType<string>()));
        }

        Assert.Equal(winners, await _client.Streams.ReadAsync("contested", "k").Select(each => each.Type).ToListAsync());
        await shared.Cluster.WhenServingAsync();

        async Task<string?> TryAppendAsync(int version, string type)
        {
            try
            {
                await _client.AppendUncheckedAsync("contested", "k", version, [new NewEvent(type, "k", "1")]);
                return type;
            }
            catch (ActorClusterException refusal) when (refusal.Code == ErrorCodes.Conflict)
            {
                return null;
            }
        }
    }

    [Fact, Long]
    public async Task A_web_hook_that_was_away_opens_its_breaker_and_then_gets_everything()
    {
        await using var hook = await Hook.StartAsync();
        hook.IsAway = true;
        await RunAsync("group", "create", "away", "hook", "--webhook", hook.Url, "--secret", Hook.Secret, "--backoff", "1ms");
        await _client.Topics.PublishAsync("away", [new("", "k", "1"), new("", "k", "2")]);
        var name = await Eventually.GetAsync("the leader's breaker opens", async () =>
        {
            var leading = (await shared.Cluster.LeaderAsync()).Name;
            using var client = shared.Cluster.Client(leading);
            var status = $"{await client.CallAsync(HttpMethod.Get, "/status", null, default)}";
            return status.Contains("webhook:away:hook is open", StringComparison.Ordinal) ? leading : null;
        });
        using var leader = shared.Cluster.Client(name);
        hook.IsAway = false;
        await WhenAsync("away", group => group is { Lag: 0, DeadLetters: 0, Options.Webhook.Secret: "" });
        Assert.Equal([1, 2], hook.DataOf("k"));

        await _client.Topics.DeleteGroupAsync("away", "hook");
        await Eventually.HoldsAsync("the breaker goes with its group", async () =>
            !$"{await leader.CallAsync(HttpMethod.Get, "/v1/breakers", null, default)}".Contains("away:hook", StringComparison.Ordinal));
    }

    [Fact, Long]
    public async Task A_slow_consumer_keeps_its_event_and_another_gets_it_once_that_is_killed()
    {
        // The event is larger than a pipe holds, and the test never reads it.
        await _client.Topics.PublishAsync("killed", NewEvent.Of("", "k", new string('x', 500_000)));
        await _client.Topics.ConfigureGroupAsync("killed", "g", new() { RedeliverAfterMs = 3000, BackoffMs = 0 });
        var start = OwnProcess.Command("subscribe", "killed", "--group", "g", "--endpoints", EndpointsOf(shared));
        start.RedirectStandardOutput = true;
        using (var consumer = Process.Start(start)!)
        {
            try
            {
                using var client = shared.Cluster.Client();
                HashSet<string> deadlines = [""];
                await Eventually.HoldsAsync("the consumer gets the event and extends it", async () =>
                {
                    var group = await client.CallAsync(HttpMethod.Get, "/v1/topics/killed/groups/g", null, default);
                    return deadlines.Add($"{group.GetProperty("delivery")}") && deadlines.Count > 2;
                });
            }
            finally
            {
                consumer.Kill();
            }
        }

        await using var other = _client.Topics.ReceiveAsync("killed", "g", null, _patience.Token).GetAsyncEnumerator();
        Assert.True(await other.MoveNextAsync());
        Assert.Equal((1, 2), (other.Current.Offset, other.Current.Delivery));
    }

    [Fact]
    public async Task Only_the_held_key_waits_for_a_member_that_has_died_with_a_long_hold()
    {
        await _client.Topics.ConfigureGroupAsync("silent", "g", new() { RedeliverAfterMs = 3_600_000, SessionTimeoutMs = 1000 });
        await _client.Topics.PublishAsync("silent", new NewEvent("", "held", "1"));
        using var dead = shared.Cluster.Client();
        await dead.CallAsync(HttpMethod.Post, "/v1/topics/silent/groups/g/receive", """{"member": "dead"}""", default);
        string[] free = [.. Enumerable.Range(0, 30).Select(key => $"{key}")];
        await _client.Topics.PublishAsync("silent", [.. free.Prepend("held").Select(key => new NewEvent("", key, "2"))]);

        var keys = await _client.Topics.ReceiveAsync("silent", "g", null, _patience.Token)
            .Select(async (each, token) =>
            {
                await each.AcknowledgeAsync(token);
                return each.Key;
            })
            .Take(free.Length).ToListAsync();

        Assert.Equal(free.Order(), keys.Order());
    }

    [Fact]
    public async Task A_subscription_from_now_leaves_out_what_was_there()
    {
        await _client.Topics.PublishAsync("now", new NewEvent("old", "", "1"));
        var subscription = RunAsync("subscribe", "now", "--from", "now", "--count", "1");
        await Eventually.HoldsAsync("the subscriber has started and got an event", async () =>
        {
            await _client.Topics.PublishAsync("now", new NewEvent("new", "", "2"));
            return subscription.IsCompleted;
        });
        Assert.Contains("\"type\":\"new\"", await subscription);
    }

    [FactNeeding("unix")]
    public async Task A_consumer_that_is_told_to_stop_leaves_its_group()
    {
        await _client.Topics.ConfigureGroupAsync("stopped", "g", new() { SessionTimeoutMs = 600_000 });
        await _client.Topics.PublishAsync("stopped", new NewEvent("", "k", "1"));
        var start = OwnProcess.Command("subscribe", "stopped", "--group", "g", "--endpoints", EndpointsOf(shared));
        start.RedirectStandardOutput = true;
        using var consumer = Process.Start(start)!;
        try
        {
            await consumer.StandardOutput.ReadLineAsync(_patience.Token);
            await WhenAsync("stopped", group => group is { Lag: 0, Members.Count: 1 });
            UnixSignal.Send(consumer.Id, UnixSignal.Terminate);
            await WhenAsync("stopped", group => group.Members.Count == 0);
        }
        finally
        {
            consumer.Kill();
        }
    }

    [Fact]
    public async Task A_plain_group_prints_the_lines_of_a_subscription_unless_it_is_shared()
    {
        await _client.Topics.PublishAsync("lone", [.. "abcd".Select(key => new NewEvent("", $"{key}", "1"))]);
        var first = await RunAsync("subscribe", "lone", "--group", "g", "--count", "1");
        var rest = await RunAsync("subscribe", "lone", "--group", "g", "--count", "2");
        Assert.Equal(await RunAsync("subscribe", "lone", "--count", "3"), $"{first}\n{rest}");
        Assert.EndsWith("\"delivery\":1}", await RunAsync("subscribe", "lone", "--group", "g", "--shared", "--count", "1"));
    }

    [Fact]
    public async Task The_command_line_manages_a_topic_and_its_group()
    {
        Assert.Equal("created", await RunAsync("topic", "create", "cli", "--max-age", "1.5h", "--max-bytes", "1MiB"));
        Assert.Equal("1", await RunAsync("publish", "cli", "a", "--id", "x", "--header", "h=a=b", "--put", "cli=1", "--if-version", "0"));
        Assert.Equal("1", await RunAsync("publish", "cli", "a", "--id", "x", "--expected-last-offset", "0"));
        Assert.Matches(@"maxAgeMs +5400000\s+maxBytes +1048576", await RunAsync("topic", "show", "cli"));
        Assert.Contains("{\"h\":\"a=b\"}", await RunAsync("subscribe", "cli", "--group", "g", "--exclusive", "--count", "1"));
        Assert.Equal("the next offset is 1", await RunAsync("group", "seek", "cli", "g", "first"));
        Assert.Matches("cli +g +0 +1 ", await RunAsync("group", "list"));
        await RunAsync("group", "delete", "cli", "g");
        Assert.Empty(await _client.Topics.ListGroupsAsync("cli"));
        Assert.Contains("cli ", await RunAsync("topic", "list", "--prefix", "cl"));
        Assert.DoesNotContain("cli ", await RunAsync("topic", "list", "--prefix", "cl&"));
        Assert.Equal("deleted", await RunAsync("topic", "delete", "cli"));
    }

    [Fact]
    public async Task The_command_line_updates_single_options()
    {
        await RunAsync("topic", "create", "--remove-consumed", "updated", "--max-events", "5");
        await RunAsync("group", "create", "updated", "g", "--block-key");

        Assert.Equal("updated", await RunAsync("topic", "update", "updated", "--max-age", "1s"));
        await RunAsync("group", "update", "updated", "g", "--max-attempts", "3");

        Assert.Matches(@"(?si)maxAgeMs +1000.*maxEvents +5\s+removeConsumed +true", await RunAsync("topic", "show", "updated"));
        Assert.Matches("(?si)maxAttempts +3.*blockKey +true", await RunAsync("group", "show", "updated", "g"));
        await RunAsync("topic", "update", "updated", "--remove-consumed", "false");
        Assert.Matches("(?i)removeConsumed +false", await RunAsync("topic", "show", "updated"));
    }

    [Fact]
    public async Task The_command_line_discards_one_dead_letter_and_redrives_the_other()
    {
        await _client.Topics.PublishAsync("redriven", [new("", "a", "1"), new("", "b", "2")]);
        await foreach (var each in _client.Topics.ReceiveAsync("redriven", "g", null, _patience.Token).Take(2))
        {
            await each.DeadLetterAsync("no");
        }

        Assert.Matches("deadLetters +2", await RunAsync("group", "show", "redriven", "g"));
        Assert.Equal("1", await RunAsync("group", "redrive", "redriven", "g", "--offset", "1", "--discard"));
        Assert.Equal("1", await RunAsync("group", "redrive", "redriven", "g"));
        Assert.StartsWith("{\"offset\":2,", await RunAsync("subscribe", "redriven", "--group", "g", "--count", "1"));
    }

    private static string EndpointsOf(SharedCluster shared) => string.Join(',', shared.Cluster.Nodes.Select(node => node.Client));

    private Task WhenAsync(string topic, Func<GroupSummary, bool> holds) =>
        Eventually.HoldsAsync($"the group of {topic} is through", async () => holds((await _client.Topics.ListGroupsAsync(topic))[0]));

    private async Task<string> RunAsync(params string[] arguments)
    {
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", EndpointsOf(shared)]);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output.Trim();
    }

    /// <summary>A service that takes events with a right signature.</summary>
    private sealed class Hook(WebApplication web) : IAsyncDisposable
    {
        public const string Secret = "whsec_c2VjcmV0";

        private readonly ConcurrentQueue<JsonElement> _events = [];

        public string Url => web.Urls.Single();

        public bool IsAway { get; set; }

        public static async Task<Hook> StartAsync()
        {
            var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
            var web = builder.Build();
            var hook = new Hook(web);
            web.Run(async context =>
            {
                var (headers, body) = (context.Request.Headers, await new StreamReader(context.Request.Body).ReadToEndAsync());
                var signed = Encoding.UTF8.GetBytes($"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{body}");
                if (hook.IsAway)
                {
                    context.Abort();
                }
                else if (headers["webhook-signature"] == $"v1,{Convert.ToBase64String(HMACSHA256.HashData("secret"u8, signed))}")
                {
                    hook._events.Enqueue(JsonElement.Parse(body));
                }
            });
            await web.StartAsync();
            return hook;
        }

        /// <summary>In the order of their first arrival.</summary>
        public IEnumerable<int> DataOf(string key) =>
            _events.Where(each => each.GetProperty("key").ValueEquals(key)).Select(each => each.GetProperty("data").GetInt32()).Distinct();

        public ValueTask DisposeAsync() => web.DisposeAsync();
    }
}

using System.Net;
using System.Net.Sockets;
using ActorCluster.Client;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>What the client library does about a node that answers late, or never.</summary>
public sealed class SlowNodeTests
{
    private const string OneEvent = """
        {"events": [{"offset": 1, "at": "2030-01-31T12:00:00Z", "type": "", "key": "", "data": 1}], "busyWith": null}
        """;

    private const string NoEvents = """{"generation": 1, "redeliverAfterMs": 30000, "events": [], "busyWith": null}""";

    private static readonly Func<HttpContext, Task> Never = context => new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);

    [Fact]
    public async Task Calls_that_wait_for_one_connection_leave_together_when_it_fails()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        using var client = new ActorClusterClient($"https://{frozen.LocalEndpoint},{well.Address}");
        await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => client.Keys.PutAsync("k", "v"))).WaitAsync(LocalCluster.Patience);
        Assert.Equal(200, well.Calls.Count);
    }

    [Fact]
    public async Task A_connection_that_is_reset_as_it_opens_fails_like_any_other()
    {
        using var dying = new TcpListener(IPAddress.Loopback, 0);
        dying.Start();
        var resetting = Task.Run(async () =>
        {
            while (true)
            {
                using var socket = await dying.AcceptSocketAsync();
                socket.LingerState = new LingerOption(true, 0);
            }
        });

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            using var client = new ActorClusterClient($"{dying.LocalEndpoint}", TimeSpan.Zero);
            for (var i = 0; i < 150; i++)
            {
                await Assert.ThrowsAsync<ActorClusterException>(() => client.Keys.GetAsync("k"));
                await Assert.ThrowsAsync<ActorClusterException>(() => client.Registers.GetAsync("k"));
            }
        }));
        Assert.False(resetting.IsCompleted);
    }

    [Fact]
    public async Task A_node_that_holds_a_call_until_its_caller_gives_up_loses_its_turn()
    {
        await using var cut = await ScriptedNode.StartAsync(Never);
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        using var client = new ActorClusterClient($"{cut.Address},{well.Address}");
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.Keys.PutAsync("k", "v", deadline.Token));
        Assert.Equal(7, await client.Keys.PutAsync("k", "v").WaitAsync(LocalCluster.Patience));
    }

    [Fact]
    public async Task A_consumer_that_stops_waiting_for_events_leaves_the_turn_where_it_is()
    {
        await using var first = await ScriptedNode.StartAsync(
            context => context.Request.Path.StartsWithSegments("/v1") ? Never(context) : ScriptedNode.PutAsync(context));
        await using var second = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        using var client = new ActorClusterClient($"{first.Address},{second.Address}");
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            async () => await client.Topics.ConsumeAsync("t", "g", deadline.Token).FirstAsync());
        await client.Keys.PutAsync("k", "v");
        Assert.Empty(second.Calls);
    }

    [Fact]
    public async Task Each_endpoint_is_asked_once_before_the_time_for_repetitions_ends_a_call()
    {
        await using var lost = await ScriptedNode.StartAsync(ScriptedNode.Lose);
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        using var client = new ActorClusterClient($"{lost.Address},{lost.Address},{well.Address}", TimeSpan.FromMilliseconds(1));
        Assert.Null(await client.Keys.GetAsync("k"));
    }

    [Fact]
    public async Task An_infinite_time_for_repetitions_repeats()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Lose, ScriptedNode.PutAsync);
        using var client = new ActorClusterClient(node.Address, Timeout.InfiniteTimeSpan);
        Assert.Null(await client.Keys.GetAsync("k"));
    }

    [Fact]
    public async Task A_caller_that_stops_waiting_for_a_lock_does_not_wait_for_a_silent_node()
    {
        using var waiting = new CancellationTokenSource();
        await using var node = await ScriptedNode.StartAsync(Lease(127), context => Task.WhenAll(waiting.CancelAsync(), Never(context)));
        using var client = new ActorClusterClient(node.Address);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => client.Locks.AcquireAsync("l", cancellationToken: waiting.Token).WaitAsync(LocalCluster.Patience));
    }

    [Fact]
    public async Task A_sharing_member_leaves_a_node_that_knows_no_leader()
    {
        await using var cut = await ScriptedNode.StartAsync(ScriptedNode.Received(hasLeader: false), ScriptedNode.Json(400, "{}"));
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.Received(hasLeader: true, 1));
        using var client = new ActorClusterClient($"{cut.Address},{well.Address}");
        Assert.Equal(1, (await client.Topics.ReceiveAsync("t", "g").FirstAsync()).Offset);
    }

    [Fact]
    public async Task A_repeated_fetch_does_not_wait_so_that_its_success_ends_the_failure()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Lose, ScriptedNode.Json(200, """{"events": [], "busyWith": null}"""), ScriptedNode.Json(200, OneEvent));
        using var client = new ActorClusterClient(node.Address);
        await client.Topics.ConsumeAsync("t", "g").FirstAsync();
        Assert.Equal([false, true, false], node.Calls.Take(3).Select(call => call.Contains("\"waitMs\":0")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_pauses_while_no_node_knows_a_leader(bool isExclusive)
    {
        using var deadline = new CancellationTokenSource();
        var firstCall = new Lazy<Func<HttpContext, Task>>(() =>
        {
            deadline.CancelAfter(TimeSpan.FromSeconds(1));
            return isExclusive
                ? ScriptedNode.Json(200, NoEvents.Replace("}", ", \"noLeader\": true}"))
                : ScriptedNode.Received(hasLeader: false);
        });
        await using var node = await ScriptedNode.StartAsync(context => firstCall.Value(context));
        using var client = new ActorClusterClient(node.Address);
        IAsyncEnumerable<Event> events = isExclusive ? client.Topics.ConsumeAsync("t", "g") : client.Topics.ReceiveAsync("t", "g");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await events.FirstAsync(deadline.Token));
        Assert.InRange(node.Calls.Count, 1, 20);
    }

    [Fact]
    public async Task A_repeated_receive_hardly_waits_so_that_its_success_ends_the_failure()
    {
        var busy = ScriptedNode.Refuse(8, "busy", code: ErrorCodes.TooManyRequests);
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Received(hasLeader: true), busy, ScriptedNode.Json(400, "{}"));
        using var client = new ActorClusterClient(node.Address);
        await Assert.ThrowsAnyAsync<ActorClusterException>(async () => await client.Topics.ReceiveAsync("t", "g").FirstAsync());
        Assert.Contains("\"waitMs\": \"1\"", node.Calls.ElementAt(2));
    }

    [Fact]
    public async Task An_event_that_comes_again_is_fetched_anew_after_the_pause()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, OneEvent));
        using var client = new ActorClusterClient(node.Address);
        await using var events = client.Topics.ConsumeAsync("t", "g").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync() && await events.MoveNextAsync());
        Assert.Equal(3, node.Calls.Count);
    }

    [Theory]
    [InlineData(401, ErrorCodes.Unauthenticated)]
    [InlineData(403, ErrorCodes.PermissionDenied)]
    public async Task A_refused_login_does_not_say_whether_an_earlier_attempt_was_done(int status, string code)
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(status, $$"""{"error": "no", "code": "{{code}}"}"""));
        using var client = new ActorClusterClient(node.Address);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Sagas.StartAsync("order", id: "a"));
    }

    [Fact, Long]
    public async Task A_late_answer_still_renews_a_lease()
    {
        // Each renewal is answered when the next one arrives. The fifth is due after the first time to live.
        TaskCompletionSource[] arrived = [.. Enumerable.Range(0, 6).Select(_ => new TaskCompletionSource())];
        await using var node =
            await ScriptedNode.StartAsync([ScriptedNode.PutAsync, Lease(9), .. Enumerable.Range(0, 5).Select(Late), Lease(9)]);
        using var client = new ActorClusterClient(node.Address);
        await client.Keys.PutAsync("k", "v"); // The first call is slow.
        await using var lease = await client.Leases.GrantAsync(TimeSpan.FromSeconds(9)).WaitAsync(LocalCluster.Patience);
        await arrived[4].Task.WaitAsync(lease.Lost);
        Assert.False(lease.Lost.IsCancellationRequested);

        Func<HttpContext, Task> Late(int i) => async context =>
        {
            arrived[i].SetResult();
            await arrived[i + 1].Task.WaitAsync(context.RequestAborted);
            await Lease(9)(context);
        };
    }

    [Theory]
    [InlineData(60, "LeaseKeepAlive")]
    [InlineData(0, "LeaseGrant")]
    public async Task A_lease_whose_grant_took_its_time_to_live_is_renewed_first_or_granted_anew(byte secondsLeft, string lastCall)
    {
        TaskCompletionSource asked = new(), over = new();
        await using var node = await ScriptedNode.StartAsync(SlowGrantAsync, Lease(2), Lease(secondsLeft), Lease(60));
        using var client = new ActorClusterClient(node.Address);
        var granting = client.Leases.GrantAsync(TimeSpan.FromSeconds(2));
        await asked.Task;
        (await client.Leases.GrantAsync(TimeSpan.FromSeconds(2), keepAlive: false)).Lost.Register(over.SetResult);
        await using var lease = await granting;
        Assert.EndsWith(lastCall, node.Calls.Last());
        Assert.False(lease.Lost.IsCancellationRequested);

        async Task SlowGrantAsync(HttpContext context)
        {
            asked.SetResult();
            await over.Task;
            await Lease(2)(context);
        }
    }

    [Fact]
    public async Task A_lease_that_is_left_to_run_out_is_not_kept_in_memory()
    {
        await using var node = await ScriptedNode.StartAsync(Lease(120));
        using var client = new ActorClusterClient(node.Address);
        List<WeakReference> leases = [];
        for (var i = 0; i < 20; i++)
        {
            leases.Add(new(await client.Leases.GrantAsync(TimeSpan.FromMinutes(2), keepAlive: false)));
        }

        GC.Collect();
        Assert.Contains(leases, lease => !lease.IsAlive);
    }

    /// <summary>The answer to a grant or a renewal of lease 1.</summary>
    private static Func<HttpContext, Task> Lease(byte seconds) => async context =>
    {
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync((byte[])[0, 0, 0, 0, 4, 0x10, 1, 0x18, seconds]);
        context.Response.AppendTrailer("grpc-status", "0");
    };
}

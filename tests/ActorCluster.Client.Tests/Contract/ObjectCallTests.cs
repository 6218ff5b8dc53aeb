using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Audit;
using ActorCluster.Hosting.InProcess;
using Google.Protobuf;
using Xunit;
using K = ActorCluster.Client.Wire.Keys;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Tests.Client.Contract;

/// <summary>The node has authentication on, and its host has no credentials.</summary>
public sealed class ObjectCallTests(ContractCluster fixture) : ContractSuite(fixture)
{
    private readonly ConcurrentQueue<string> _overHttp = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_frequent_calls_reach_their_space_without_HTTP(bool isNamed)
    {
        if (isNamed)
        {
            await Over(Transport.Network).Spaces.CreateAsync(Name);
            await Over(Transport.Network).InSpace(Name).Keys.PutAsync("ready", "");
        }

        using var calls = NewCalls().InSpace(isNamed ? Name : null);
        var client = new ActorClusterClient(calls);
        await client.Keys.PutAsync(Name, "v");
        await Over(Transport.Network).InSpace(isNamed ? Name : "default").Topics.ConfigureAsync(Name, new() { IndexByKey = true });
        await client.Topics.PublishAsync(Name, new NewEvent("placed", "o-1", "7"));
        var streams = new P.ReadStreamsRequest { Topic = Name, Keys = { "o-1" } };
        var read = await calls.CallAsync(TopicMethods.ReadStreams, streams, P.ReadStreamsResponse.Parser, Repetition.Read, default);
        var received = await ReceiveAsync(calls, waitMs: 0, default);
        var done = new P.AcknowledgeRequest { Topic = Name, Group = "g", Member = "m", Generation = received.Generation, Offsets = { 1 } };
        var settled = await calls.CallAsync(TopicMethods.Acknowledge, done, P.AcknowledgeResponse.Parser, Repetition.Idempotent, default);

        Assert.NotNull(await client.Keys.GetAsync(Name));
        Assert.Equal(isNamed, await Over(Transport.Network).Keys.GetAsync(Name) is null);
        Assert.Equal(1, read.LastOffset);
        Assert.Empty(settled.NotHeld);
        Assert.Empty(_overHttp);

        // The application's event does not retain the node's batch.
        Assert.True(MemoryMarshal.TryGetArray(new Event(received.Events.Single()).RawData.Memory, out var data));
        Assert.Equal("7"u8.ToArray(), data.Array);
    }

    [Fact]
    public async Task A_large_request_is_admitted_as_an_upload_and_a_large_response_is_whole()
    {
        using var client = new ActorClusterClient(NewCalls());
        var value = new string('x', 400_000);
        await client.Keys.PutAsync($"{Name}/1", value);
        await Over(Transport.Network).Keys.PutAsync($"{Name}/2", "y");
        var range = new K.RangeRequest { Key = ByteString.CopyFromUtf8($"{Name}/"), RangeEnd = ByteString.CopyFromUtf8($"{Name}0") };

        var found = await client.Calls.CallAsync("/etcdserverpb.KV/Range", range, K.RangeResponse.Parser, Repetition.Read, default);

        Assert.Equal([value, "y"], found.Kvs.Select(pair => pair.Value.ToStringUtf8()));
        Assert.Equal(["/etcdserverpb.KV/Put"], _overHttp);
    }

    [Fact]
    public async Task A_caller_may_reuse_its_buffer_once_a_canceled_call_has_ended()
    {
        var keys = Over(Transport.InProcess).Keys;
        for (var i = 0; i < 100; i++)
        {
            using var canceled = new CancellationTokenSource();
            var buffer = "given"u8.ToArray();
            Task putting = keys.PutAsync($"{Name}/{i}", buffer, canceled.Token);
            Thread.SpinWait(20 * i);
            await canceled.CancelAsync();
            await putting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.False(putting.IsFaulted);
            Array.Clear(buffer);
        }

        await keys.PutAsync(Name, "after them");
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal("given", (await keys.GetAsync($"{Name}/{i}"))?.Value.ToString() ?? "given");
        }
    }

    [Fact]
    public async Task A_wait_ends_by_its_token_and_by_the_timeout_of_its_client()
    {
        using var calls = NewCalls();
        using var canceled = new CancellationTokenSource();
        await ReceiveAsync(calls, waitMs: 0, default);
        var waiting = ReceiveAsync(calls, waitMs: 60_000, canceled.Token);

        await AssertRefusedAsync(ErrorCodes.Unavailable, () => ReceiveAsync(calls.WithTimeout(TimeSpan.FromSeconds(0.1)), 60_000, default));
        await canceled.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task A_refused_call_has_its_span_and_its_audit_record()
    {
        ConcurrentQueue<Activity> spans = [];
        using var caller = new Activity("caller") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster",
            Sample = (ref options) => options.Parent.TraceId == caller.TraceId ? ActivitySamplingResult.AllData : default,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var calls = NewCalls();
        var compact = new ActorCluster.Kv.Wire.CompactionRequest { Revision = long.MaxValue };

        await AssertRefusedAsync(
            ErrorCodes.FutureRevision,
            () => calls.CallAsync("/etcdserverpb.KV/Compact", compact, K.HeaderResponse.Parser, Repetition.OnlyIfNotDone, default));

        Assert.Empty(_overHttp);
        Assert.Contains(spans, span => span.TraceId == caller.TraceId && span.DisplayName == "etcdserverpb.KV/Compact");
        await Eventually.HoldsAsync("the trail has the failure", async () => (await Fixture.Node.Replica.StoredAuditAsync())
            .Any(each => each is { Change.Action: "keys.compact", Outcome: AuditOutcome.Failed } && each.Caller == AuditCaller.Host));
    }

    private ClusterCalls NewCalls() => new(new Transported(Fixture.Node.CreateTransport(), _overHttp), LocalCluster.Patience);

    private Task<P.ReceiveResponse> ReceiveAsync(ClusterCalls calls, int waitMs, CancellationToken cancellation)
    {
        var request = new P.ReceiveRequest { Topic = Name, Group = "g", Member = "m", Credit = 1, Create = waitMs == 0, WaitMs = waitMs };
        return calls.CallAsync(TopicMethods.Receive, request, P.ReceiveResponse.Parser, Repetition.Read, cancellation);
    }

    private sealed class Transported(InProcessTransport node, ConcurrentQueue<string> overHttp) : DelegatingHandler(node), IEmbeddedNode
    {
        public Task<IMessage?> CallAsync(string method, IMessage request, GrpcMetadata metadata, CancellationToken cancellation) =>
            ((IEmbeddedNode)InnerHandler!).CallAsync(method, request, metadata, cancellation);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            overHttp.Enqueue(request.RequestUri!.AbsolutePath);
            return base.SendAsync(request, cancellationToken);
        }
    }
}

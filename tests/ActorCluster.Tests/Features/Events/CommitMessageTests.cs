using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>Sends the same commits as protobuf, and as the JSON of the HTTP route.</summary>
public sealed class CommitMessageTests(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData("{}")]
    [InlineData("{'conditions': [{'key': 'aw==', 'version': -1}]}")]
    [InlineData("{'conditions': [{'key': 'aw==', 'exists': true}]}")]
    [InlineData("{'conditions': [{'key': 'aw==', 'modRevision': 7}]}")]
    [InlineData("{'conditions': [{'key': 'aw==', 'createRevision': 7}]}")]
    [InlineData("{'conditions': [{'key': '/w==', 'value': ''}]}")]
    [InlineData("{'streamConditions': [{'topic': 't', 'version': 1}]}")]
    [InlineData("{'streamConditions': [{'topic': 't', 'key': 'k', 'version': -1}]}")]
    [InlineData("{'put': [{'value': 'aw=='}]}")]
    [InlineData("{'put': [{'key': 'aw==', 'lease': 5}]}")]
    [InlineData("{'put': [{'key': 'aw=='}], 'delete': ['aw==']}")]
    [InlineData("{'publish': [{'topic': 't'}]}")]
    [InlineData("{'publish': [{'topic': '..', 'events': [{'data': 'MQ=='}]}]}")]
    [InlineData("{'publish': [{'topic': 't', 'events': [{'data': 'MQ=='}], 'expectedLastOffset': 9}]}")]
    [InlineData("{'start': [{'definition': 'd', 'id': 's'}]}")]
    [InlineData("{'startWorkflows': [{'id': 'w'}]}")]
    [InlineData("{'raiseEvents': [{'id': 'missing', 'name': 'go'}]}")]
    [InlineData("{'cancelDelayed': [{'key': 'k'}]}")]
    [InlineData("{'cancelWorkflows': [{'reason': 'r'}]}")]
    [InlineData("{'cancelWorkflows': [{'id': '@entity@key'}]}")]
    [InlineData("{'acknowledge': {'topic': 't', 'group': 'g', 'member': 'm'}}")]
    [InlineData("{'acknowledge': {'topic': 't', 'group': 'g', 'member': 'm', 'offset': 1, 'delivery': 1}}")]
    public async Task Both_forms_get_the_same_refusal(string message)
    {
        var request = CommitRequest.Parser.ParseJson(message.Replace('\'', '"'));

        var typed = await Assert.ThrowsAsync<CallFailedException>(() => SendAsync(request));
        var json = await Assert.ThrowsAsync<CallFailedException>(() => PostAsync(request));

        Assert.Equal((json.Code, json.Message), (typed.Code, typed.Message));
    }

    [Theory]
    [InlineData("small", 1)]
    [InlineData("large", 100_000)]
    public async Task A_commit_that_is_sent_again_in_the_other_form_is_a_repeat(string name, int length)
    {
        var request = new AtomicCommit().IfMissing(name).Put(name, new byte[] { 0xFF }).Delete("ü")
            .Publish(name, NewEvent.Of("e", "k", new { text = new string('ü', length) }) with { MessageId = "1" })
            .StartWorkflow("w", (Bytes)" [1, 2] ", version: "2").StartWorkflow("w", (Bytes)"null")
            .CancelDelayed(name, "k", type: "")
            .Draft.ToRequest(node.Client.Calls.Values);

        Assert.False((await SendAsync(request)).IsRepeat);
        var json = await PostAsync(request);
        var typed = await SendAsync(request);

        Assert.True(json.GetProperty("isRepeat").GetBoolean() && typed.IsRepeat);
        Assert.Equal(typed.Revision, json.GetProperty("revision").GetInt64());
        Assert.Equal(typed.Batches[0].LastOffset, json.GetProperty("batches")[0].GetProperty("lastOffset").GetInt64());
    }

    [Fact]
    public async Task An_unknown_field_and_an_input_that_is_not_JSON_are_refused()
    {
        var put = KeyPut.Parser.ParseFrom(new byte[] { 0x0A, 1, (byte)'u', 0x78, 1 });
        var start = new WorkflowStart { Name = "w", Id = "w", Input = ByteString.CopyFromUtf8("{") };

        var unknown = await Assert.ThrowsAsync<CallFailedException>(() => SendAsync(new() { Put = { put } }));
        var malformed = await Assert.ThrowsAsync<CallFailedException>(() => SendAsync(new() { StartWorkflows = { start } }));

        Assert.Contains("KeyPut has no field 15", unknown.Message);
        Assert.Contains("startWorkflows[0]: the input is not JSON", malformed.Message);
    }

    [Fact]
    public async Task The_events_of_a_commit_continue_the_callers_trace()
    {
        using var caller = new Activity("caller").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();

        await node.Client.CommitAsync(new AtomicCommit().Publish("traced", NewEvent.Of("e", "k", 1)));

        Assert.Equal(caller.TraceId, (await node.Client.Topics.ReadAsync("traced").SingleAsync()).TraceContext.TraceId);
    }

    private Task<CommitResponse> SendAsync(CommitRequest request) =>
        node.Client.Calls.NodeAt(0).CallAsync(CommitCall.Method, request, CommitResponse.Parser, level: null, default);

    private Task<JsonElement> PostAsync(CommitRequest request) =>
        node.Client.Calls.NodeAt(0).SendAsync(new(HttpMethod.Post, CommitCall.Route, CommitJson.Of(request)), default);
}

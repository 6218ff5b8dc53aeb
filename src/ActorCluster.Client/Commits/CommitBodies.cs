using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;

namespace ActorCluster.Client.Commits;

/// <summary>Writes a commit as the JSON of <c>POST /v1/commit</c>, which is also its form in a workflow's history.</summary>
internal static class CommitBodies
{
    public static ReadOnlyMemory<byte> Of(CommitRequest commit) => Json.Of(new CommitBody(
        Items(commit.Conditions, BodyOf),
        Items(commit.Put, put => new KeyPutBody(
            TextOf(put.Key), Base64Of(put.Key), TextOf(put.Value), Base64Of(put.Value), put.Lease == 0 ? null : put.Lease)),
        Items(commit.Delete, key => new KeyDeleteBody(TextOf(key), Base64Of(key))),
        Items(commit.Publish, PublishBodies.BatchOf),
        Items(commit.Start, start => new CommitSagaBody(
            start.Definition, start.Id, JsonOf(start.Input), Given(start.Traceparent), Given(start.Tracestate))),
        Items(commit.StartWorkflows, start => new CommitWorkflowBody(
            start.Name, start.Id, JsonOf(start.Input), start.HasVersion ? start.Version : null, Given(start.Traceparent),
            Given(start.Tracestate), start.Anew ? true : null)),
        Items(commit.StreamConditions, stream => new StreamConditionBody(stream.Topic, stream.Key, stream.Version)),
        commit.Acknowledge is { } held ? new(held.Topic, held.Group, held.Member, held.Generation, held.Offset, held.Delivery) : null,
        Items(commit.RaiseEvents, raise => new RaiseEventBody(raise.Id, raise.Name, JsonOf(raise.Data), raise.IfRunning ? true : null)),
        Items(commit.CancelDelayed, delayed => new CancelDelayedBody(delayed.Topic, delayed.Key, Given(delayed.Type))),
        Items(commit.CancelWorkflows, cancel => new CancelWorkflowBody(cancel.Id, Given(cancel.Reason))),
        Items(commit.Forget, stream => new ForgetBody(stream.Topic, stream.Key, Items(stream.WorkflowIds, id => id)))));

    private static ConditionBody BodyOf(KeyCondition condition) => new(
        TextOf(condition.Key),
        Base64Of(condition.Key),
        condition.HasExists ? condition.Exists : null,
        condition.HasVersion ? condition.Version : null,
        condition.HasModRevision ? condition.ModRevision : null,
        condition.HasCreateRevision ? condition.CreateRevision : null,
        condition.HasValue ? TextOf(condition.Value) : null,
        Base64Of(condition.Value));

    private static TBody[]? Items<T, TBody>(IList<T> items, Func<T, TBody> bodyOf) => items.Count == 0 ? null : [.. items.Select(bodyOf)];

    private static string? Given(string text) => text.Length == 0 ? null : text;

    private static JsonElement? JsonOf(ByteString json) => json.IsEmpty ? null : JsonElement.Parse(json.Span);

    /// <summary>Escapes can make a string six times as long, so only plain text is sent as one.</summary>
    private static bool IsPlain(ByteString bytes) =>
        !bytes.Span.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !bytes.Span.ContainsAny((byte)'"', (byte)'\\');

    private static string? TextOf(ByteString bytes) => IsPlain(bytes) ? bytes.ToStringUtf8() : null;

    private static string? Base64Of(ByteString bytes) => IsPlain(bytes) ? null : bytes.ToBase64();
}

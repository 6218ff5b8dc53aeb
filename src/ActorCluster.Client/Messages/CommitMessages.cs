using System.Text.Json;

namespace ActorCluster.Client.Messages;

// The bodies of POST /v1/commit. The OpenAPI document is made from them, and CommitJson accepts exactly their fields.
internal sealed record CommitBody(
    ConditionBody[]? Conditions = null, KeyPutBody[]? Put = null, KeyDeleteBody[]? Delete = null, BatchBody[]? Publish = null,
    CommitSagaBody[]? Start = null, CommitWorkflowBody[]? StartWorkflows = null,
    StreamConditionBody[]? StreamConditions = null, AcknowledgeBody? Acknowledge = null,
    RaiseEventBody[]? RaiseEvents = null, CancelDelayedBody[]? CancelDelayed = null, CancelWorkflowBody[]? CancelWorkflows = null,
    ForgetBody[]? Forget = null);

internal sealed record ForgetBody(string Topic, string Key, string[]? WorkflowIds = null);

internal sealed record RaiseEventBody(string Id, string Name, JsonElement? Data = null, bool? IfRunning = null);

internal sealed record CancelWorkflowBody(string Id, string? Reason = null);

internal sealed record CancelDelayedBody(string Topic, string Key, string? Type = null);

internal sealed record ConditionBody(
    string? Key = null, string? KeyBase64 = null, bool? Exists = null, long? Version = null, long? ModRevision = null,
    long? CreateRevision = null, object? Value = null, string? ValueBase64 = null);

internal sealed record StreamConditionBody(string Topic, string Key, long Version);

internal sealed record AcknowledgeBody(string Topic, string Group, string Member, long Generation, long Offset, int Delivery);

internal sealed record KeyPutBody(
    string? Key = null, string? KeyBase64 = null, object? Value = null, string? ValueBase64 = null, long? Lease = null);

internal sealed record KeyDeleteBody(string? Key = null, string? KeyBase64 = null);

internal sealed record CommitSagaBody(
    string Definition, string? Id = null, JsonElement? Input = null, string? Traceparent = null, string? Tracestate = null);

internal sealed record CommitWorkflowBody(
    string Name, string? Id = null, JsonElement? Input = null, string? Version = null, string? Traceparent = null,
    string? Tracestate = null, bool? Anew = null);

/// <summary>The outcome of a workflow's decisions. The input of the step has it as the member <c>decided</c>.</summary>
/// <param name="Commit">The message of commits.proto in base64; empty if the decisions have neither read nor changed anything.</param>
/// <param name="Result">The step's result if the commit is applied, as the worker's converter has written it.</param>
/// <param name="Refusal">The exception of a decision: the name of its class, a colon and its message. The step then fails.</param>
internal sealed record DecidedCommitBody(string? Commit = null, string? Result = null, string? Refusal = null);

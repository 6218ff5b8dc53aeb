using System.Text.Json;

namespace ActorCluster.Client.Messages;

/// <summary>A saga as the routes show it. The records are nested, because public types have the same names.</summary>
internal static class SagaMessages
{
    internal sealed record Saga(
        string Id, string Definition, string Status, JsonElement Input, Dictionary<string, JsonElement> Outputs, string? Error,
        string[] Steps, string Step, int Attempt, long DueUnixMs, long StartedUnixMs, long ChangedUnixMs, SagaAttempt[] History,
        int? Version = null, string? Parent = null, string? Stuck = null, SagaOpenStep[]? Next = null, string[]? Children = null,
        string[]? Warnings = null);

    internal sealed record SagaAttempt(long AtUnixMs, string Step, int Attempt, bool Compensating, string Outcome, string? Error);

    internal sealed record SagaOpenStep(string Step, int Attempt, bool Compensating, long DueUnixMs, string? Waiting, string? Subject);
}

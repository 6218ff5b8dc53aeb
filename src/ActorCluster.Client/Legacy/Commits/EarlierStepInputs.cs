using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;

namespace ActorCluster.Client.Legacy.Commits;

/// <summary>
/// A worker of release 0.12 puts a <see cref="StepCommit"/> into its activity's input until it has heard of the agreement on format 12.
/// <code>
/// ["BASE64"]                                              a commit, as the message of commits.proto
/// {"decided": {"commit": "BASE64", "result": "TEXT"}}     the outcome of decisions
/// {"decided": {"refusal": "CLASS: MESSAGE"}}              their refusal
/// </code>
/// </summary>
internal static class EarlierStepInputs
{
    /// <param name="input">Without the array that the .NET SDK puts around it.</param>
    /// <returns>Null for any other input.</returns>
    /// <exception cref="JsonException">The input is malformed.</exception>
    /// <exception cref="FormatException">The input is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">The input is malformed.</exception>
    public static StepCommit? Read(JsonElement input)
    {
        if (input.ValueKind == JsonValueKind.String && input.TryGetBytesFromBase64(out var message))
        {
            return new() { Commit = CommitRequest.Parser.ParseFrom(message) };
        }

        if (input.ValueKind != JsonValueKind.Object || input.Optional("decided")?.Read<Decided>() is not { } decided)
        {
            return null;
        }

        var commit = CommitRequest.Parser.ParseFrom(Convert.FromBase64String(decided.Commit ?? ""));
        return decided.Refusal is null ? new() { Commit = commit, Result = decided.Result ?? "" } : new() { Refusal = decided.Refusal };
    }

    private sealed record Decided(string? Commit = null, string? Result = null, string? Refusal = null);
}

using System.Text;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;

namespace ActorCluster.Client.Legacy.Commits;

/// <summary>
/// Up to release 0.11, a worker put a <see cref="StepCommit"/> into its activity's input. A node reads that from such workers. A worker
/// writes it until the members have agreed on its own log format, because its response may still reach a node of 0.11.
/// <code>
/// ["BASE64"]                                              a commit, as the message of commits.proto
/// {"decided": {"commit": "BASE64", "result": "TEXT"}}     the outcome of decisions
/// {"decided": {"refusal": "CLASS: MESSAGE"}}              their refusal
/// </code>
/// </summary>
internal sealed class EarlierStepInputs
{
    private volatile bool _areNeeded = true;

    /// <summary>False once the client knows of the agreement.</summary>
    public bool AreNeeded { get => _areNeeded; set => _areNeeded = value; }

    public static EarlierStepInputs Of(ClusterCalls calls) => calls.State.Get<EarlierStepInputs>();

    public static string Write(StepCommit step)
    {
        var commit = step.Commit?.ToByteString().ToBase64();
        object input = step switch
        {
            { HasProblem: true } => new { refusal = step.Problem },
            { HasRefusal: true } => new { decided = new Decided(Refusal: step.Refusal) },
            { HasResult: true } => new { decided = new Decided(commit, step.Result == "" ? null : step.Result) },
            _ => new[] { commit },
        };
        return Encoding.UTF8.GetString(Json.Of(input).Span);
    }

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

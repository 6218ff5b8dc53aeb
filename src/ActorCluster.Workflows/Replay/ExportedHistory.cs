using System.Text.Json;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Replay;

/// <summary>The history of an instance's current execution, with its inputs and results, for <see cref="WorkflowReplay"/>.</summary>
public sealed class ExportedHistory
{
    private static readonly JsonParser EventParser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    private readonly string _json;

    private ExportedHistory(string json)
    {
        var root = JsonElement.Parse(json, NodeCalls.AnyDepth);
        _json = json;
        InstanceId = root.GetProperty("instanceId").GetString() ?? throw new FormatException("the history has no instance ID");
        IsRewinding = root.GetProperty("isRewinding").GetBoolean();
        Defaults = root.TryGetProperty("defaults", out var defaults) ? defaults.GetInt32() : 0;
        Events = [.. root.GetProperty("events").EnumerateArray().Select(each => EventParser.Parse<P.HistoryEvent>(each.GetRawText()))];
    }

    /// <summary>The instance's ID.</summary>
    public string InstanceId { get; }

    internal IReadOnlyList<P.HistoryEvent> Events { get; }

    /// <summary>See <see cref="WorkerProtocol.Defaults"/>.</summary>
    internal int Defaults { get; }

    /// <summary>Whether a rewind has removed steps that the next turn takes again.</summary>
    internal bool IsRewinding { get; }

    /// <summary>Reads the result of <see cref="ToJson"/>, or one line of <c>actorcluster workflow export</c>.</summary>
    /// <exception cref="FormatException">The text is not an exported history.</exception>
    public static ExportedHistory Parse(string json)
    {
        ArgumentNullException.ThrowIfNull(json);
        try
        {
            return new(json);
        }
        catch (Exception cause) when (cause is JsonException or KeyNotFoundException or InvalidOperationException or IOException)
        {
            throw new FormatException($"this is not a history from 'actorcluster workflow export': {cause.Message}", cause);
        }
    }

    /// <summary>The history as JSON. A file for <see cref="WorkflowReplay"/> has one history on each line.</summary>
    public string ToJson() => _json;
}

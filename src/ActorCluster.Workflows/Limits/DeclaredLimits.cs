using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Limits;

/// <summary>The limits and breakers that a worker declares each time it connects, by name.</summary>
internal sealed class DeclaredLimits
{
    /// <summary>The default encoder writes only ASCII, as a header needs.</summary>
    private static readonly JsonSerializerOptions Compact =
        new(JsonSerializerOptions.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    public Dictionary<string, FlowLimit> Activities { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Dictionary<string, FlowLimit> Workflows { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>They have a header of their own.</summary>
    [JsonIgnore]
    public Dictionary<string, BreakerDeclaration> Breakers { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Null if there are none.</summary>
    public string? ToBreakersHeader() => Breakers.Count == 0 ? null : JsonSerializer.Serialize(Breakers, Compact);

    /// <summary>Null if there are none.</summary>
    public string? ToHeader() => Activities.Count + Workflows.Count == 0 ? null : JsonSerializer.Serialize(this, Compact);

    /// <summary>A misspelled name would leave its task without a limit.</summary>
    public void CheckNames(DurableTaskRegistry tasks)
    {
        List<string> unknown =
        [
            .. Activities.Keys.Concat(Breakers.Keys).Except(tasks.GetActivities().Select(each => each.Key.Name), Activities.Comparer),
            .. Workflows.Keys.Except(tasks.GetOrchestrators().Select(each => each.Key.Name), Workflows.Comparer),
        ];
        if (unknown.Count > 0)
        {
            throw new InvalidOperationException($"the worker declares limits for tasks that it lacks: {string.Join(", ", unknown)}");
        }
    }
}

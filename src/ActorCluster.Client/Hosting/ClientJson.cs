using System.Text.Json;

namespace ActorCluster.Client.Hosting;

/// <summary>The serialization options of a host's remote client, for a test node that replaces the client.</summary>
internal sealed record ClientJson(JsonSerializerOptions? Options);

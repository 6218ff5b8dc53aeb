using System.Text.Json;
using Akka.Configuration;

namespace ActorCluster.Hosting;

/// <summary>A service by which a test replaces the settings and the time of a host's node. Such a node serves no other program.</summary>
internal sealed record NodeOverrides(Func<Config, Config> Settings, TimeSetup Time, JsonSerializerOptions? Json);

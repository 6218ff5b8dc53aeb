using Akka.Actor;

namespace ActorCluster.Contracts;

/// <summary>Published when a snapshot replaces the state. The entries that it covers send no notices, so subscribers read again.</summary>
internal sealed record StateReplaced : INoSerializationVerificationNeeded;
